// Keeps the node's records: in memory for status and `hapair why`, in the journal (or on standard error where there is
// none), and in two bounded files that a restarted agent reads back:
//
//   state_dir/records.jsonl    one record a line
//   state_dir/records.jsonl.1  the ones before
//
// The files survive a crash of the agent. Where the disk is full, what it does not take waits in memory, as many
// records as are kept there anyway, and is written when there is space again; that is told once, and its end. They are
// synced only before a fence, which could hit this node.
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

#include "agent/core/model/model.h"
#include "agent/events/record_text.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

inline constexpr std::size_t kRecordsInMemory = 4096;
// Of these at most so many are what Pacemaker's alerts told (kinds "pacemaker-..."): however many come, what this node
// did and saw itself stays.
inline constexpr std::size_t kAlertsInMemory = 512;

// The seam to what is outside: the real side is the journal or standard error.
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
  // Reads what the files hold; a last line that a crash tore is dropped. The error is a sentence. `clock` outlives
  // this, and is the clock of that boot.
  static std::expected<std::unique_ptr<RecordLog>, std::string> open(const std::string& state_dir,
                                                                     std::uint64_t file_bytes, const Clock& clock,
                                                                     const BootId& boot_id,
                                                                     std::unique_ptr<RecordSink> sink);
  RecordLog(const RecordLog&) = delete;
  RecordLog& operator=(const RecordLog&) = delete;
  // Writes what still waits.
  ~RecordLog();

  // Never blocks: a thread writes. Returns the record as it is kept, valid until the next append.
  const LoggedRecord& append(Record record);
  // Never blocks. Returns a test for whether the disk has been asked to keep everything appended so far.
  std::function<bool()> sync();

  // The last kRecordsInMemory, of Pacemaker's alerts the last kAlertsInMemory, oldest first.
  [[nodiscard]] const std::deque<LoggedRecord>& records() const { return memory_; }
  // The highest number of a decision in them, so that the next life of the agent goes on above it.
  [[nodiscard]] std::uint64_t last_decision() const { return last_decision_; }
  // Lines of the files that were no records.
  [[nodiscard]] std::uint64_t unreadable_lines() const { return unreadable_lines_; }

 private:
  RecordLog(std::string state_dir, std::uint64_t file_bytes, const Clock& clock, const BootId& boot_id,
            std::unique_ptr<RecordSink> sink);
  std::expected<void, std::string> load();
  void remember(LoggedRecord record);
  void work();
  void write_lines();
  std::string write_to_file(const std::string& line);
  void tell_journal(const std::string& kind, const std::string& text);

  std::string path_;
  std::uint64_t file_bytes_;
  const Clock* clock_;
  BootId boot_id_;
  std::deque<LoggedRecord> memory_;
  std::size_t alerts_ = 0;  // in memory_
  std::uint64_t last_decision_ = 0;
  std::uint64_t last_number_;
  std::uint64_t unreadable_lines_ = 0;

  // The thread's own, after open().
  std::unique_ptr<RecordSink> sink_;
  Fd file_;
  std::uint64_t file_used_ = 0;
  std::deque<std::string> unwritten_;  // lines that the file has still to take
  std::uint64_t left_out_ = 0;         // of them, since it took none
  bool in_trouble_ = false;            // which was told

  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::deque<LoggedRecord> waiting_;
  std::uint64_t dropped_ = 0;  // of `waiting_`, because the disk or the journal stalled
  bool stopping_ = false;
  std::uint64_t syncs_asked_ = 0;
  std::atomic<std::uint64_t> syncs_done_ = 0;

  std::thread thread_;
};

}  // namespace hapair::agent
