// The event log. Events are kept in memory for status and `hapair why`, sent to the journal (or standard error), and
// written to two bounded files that a restarted hapaird reads back:
//
//   state_dir/records.jsonl    one event per line
//   state_dir/records.jsonl.1  older events
//
// The files survive a crash of hapaird. They are synced only before a fence, which could hit this node too. If the disk
// is full, up to kRecordsInMemory events wait in memory. That is logged once, and so is the recovery.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "agent/base/events/record_text.h"
#include "agent/core/model/model.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

inline constexpr std::size_t kRecordsInMemory = 4096;
// The limit for Pacemaker's alerts (kinds "pacemaker-..."), so that they cannot displace this node's own events.
inline constexpr std::size_t kAlertsInMemory = 512;

// The external output: the journal or standard error.
class RecordSink {
 public:
  virtual ~RecordSink() = default;
  RecordSink(const RecordSink&) = delete;
  RecordSink& operator=(const RecordSink&) = delete;
  virtual void write(const LoggedRecord& record) = 0;

 protected:
  RecordSink() = default;
};
std::unique_ptr<RecordSink> journal_or_stderr(const NodeName& node);

class RecordLog {
 public:
  // Reads the existing files, and drops a torn last line. `clock` must outlive this, and belong to that boot.
  static std::expected<std::unique_ptr<RecordLog>, std::string> open(const std::string& state_dir,
                                                                     std::uint64_t file_bytes, const Clock& clock,
                                                                     const BootId& boot_id,
                                                                     std::unique_ptr<RecordSink> sink);
  RecordLog(const RecordLog&) = delete;
  RecordLog& operator=(const RecordLog&) = delete;
  ~RecordLog();

  // Never blocks, because a thread does the writing. The result is valid until the next append.
  const LoggedRecord& append(Record record);
  // Starts a sync and never blocks. The returned function tells whether the sync of all events so far has been done.
  std::function<bool()> sync();

  // The newest events, within kRecordsInMemory and kAlertsInMemory, oldest first.
  [[nodiscard]] const std::deque<LoggedRecord>& records() const { return memory_; }
  // The highest decision number, above which a restarted hapaird continues.
  [[nodiscard]] std::uint64_t last_decision() const { return last_decision_; }
  // Counts the lines of the files that could not be parsed.
  [[nodiscard]] std::uint64_t unreadable_lines() const { return unreadable_lines_; }

 private:
  RecordLog(std::string state_dir, std::uint64_t file_bytes, const Clock& clock, const BootId& boot_id,
            std::unique_ptr<RecordSink> sink);
  std::expected<void, std::string> load();
  void remember(LoggedRecord record);
  void work();
  void write_lines();
  std::string write_to_file(const std::string& line);
  void log_to_journal(const std::string& kind, const std::string& text);

  std::string path_;
  std::uint64_t file_bytes_;
  const Clock* clock_;
  BootId boot_id_;
  std::deque<LoggedRecord> memory_;
  std::size_t alerts_ = 0;  // the number of alerts in memory_
  std::uint64_t last_decision_ = 0;
  std::uint64_t last_number_;
  std::uint64_t unreadable_lines_ = 0;

  // Used only by the thread after open().
  std::unique_ptr<RecordSink> sink_;
  Fd file_;
  std::uint64_t file_used_ = 0;
  std::deque<std::string> unwritten_;  // lines that wait for the file
  std::uint64_t left_out_ = 0;         // lines dropped since writing began to fail
  bool in_trouble_ = false;            // the failure has been logged

  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::deque<LoggedRecord> waiting_;
  std::uint64_t dropped_ = 0;  // dropped from `waiting_`, because the disk or the journal stalled
  bool stopping_ = false;
  std::uint64_t syncs_asked_ = 0;
  std::atomic<std::uint64_t> syncs_done_ = 0;

  std::thread thread_;
};

}  // namespace hapair::agent
