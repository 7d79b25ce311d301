// The thread that writes and reads the history. No method waits for the disk, except the destructor.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "agent/history/database.h"
#include "ccm/base/time.h"

namespace hapair::history {

class HistoryStore {
 public:
  // `clock` outlives this.
  HistoryStore(std::string path, std::string node, const Clock& clock);
  HistoryStore(const HistoryStore&) = delete;
  HistoryStore& operator=(const HistoryStore&) = delete;
  ~HistoryStore();

  // While the disk is full or hung, the newest batches wait in memory.
  void add(Batch batch);
  // Starts a query, or polls it if the request has a ticket. A query sees every batch that was added before it.
  control::v1::HistoryReply ask(const control::v1::HistoryRequest& request);
  // Returns each new problem once, as a sentence.
  std::optional<std::string> take_problem();

 private:
  struct Ticket {
    Instant expires;
    std::optional<v1::Query> query;     // until the thread takes it
    std::optional<std::string> answer;  // a serialized NodeHistory
  };

  void work();
  void write_all(std::deque<Batch> batches);
  std::string answer(const v1::Query& query);
  bool open();
  void fail(const SqlError& error);

  const std::string path_;
  const std::string node_;
  const Clock& clock_;

  // Used only by the thread.
  std::optional<Database> database_;
  std::deque<Batch> unwritten_;
  std::string problem_;

  std::mutex mutex_;  // guards the members up to the next blank line
  std::condition_variable changed_;
  std::deque<Batch> added_;
  std::map<std::uint64_t, Ticket> tickets_;
  std::uint64_t last_ticket_;
  std::optional<std::string> new_problem_;
  bool stopping_ = false;

  std::thread thread_;
};

}  // namespace hapair::history
