#include "agent/history/history_store.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <utility>

#include "agent/base/os/worker_thread.h"

namespace hapair::history {
namespace {

constexpr std::size_t kMostBatches = 360;  // an hour of a quiet pair
constexpr std::size_t kMostTickets = 32;
constexpr Duration kTicketLife = std::chrono::seconds(10);

}  // namespace

// Tickets begin at the wall clock, so that a client cannot collect another's answer after a restart.
HistoryStore::HistoryStore(std::string path, std::string node, const Clock& clock)
    : path_(std::move(path)),
      node_(std::move(node)),
      clock_(clock),
      last_ticket_(static_cast<std::uint64_t>(clock.wall_us())),
      thread_(agent::start_worker([this] { work(); })) {}

HistoryStore::~HistoryStore() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void HistoryStore::add(Batch batch) {
  {
    const std::scoped_lock lock(mutex_);
    added_.push_back(std::move(batch));
    if (added_.size() > kMostBatches) added_.pop_front();
  }
  changed_.notify_one();
}

control::v1::HistoryReply HistoryStore::ask(const control::v1::HistoryRequest& request) {
  control::v1::HistoryReply reply;
  const Instant now = clock_.now();
  const std::scoped_lock lock(mutex_);
  std::erase_if(tickets_, [now](const auto& entry) { return entry.second.expires <= now; });
  if (request.ticket() != 0) {
    const auto found = tickets_.find(request.ticket());
    if (found == tickets_.end()) {
      reply.set_problem("the query did not finish in time; check the disk of " + path_);
    } else if (std::optional<std::string>& answer = found->second.answer) {
      reply.set_answer(std::move(*answer));
      tickets_.erase(found);
    } else {
      reply.set_ticket(request.ticket());
    }
  } else if (v1::Query query; !query.ParseFromString(request.query())) {
    reply.set_problem("the query is not valid");
  } else if (tickets_.size() >= kMostTickets) {
    reply.set_problem("too many queries are pending; try again");
  } else {
    tickets_[++last_ticket_] = {now + kTicketLife, std::move(query), {}};
    reply.set_ticket(last_ticket_);
    changed_.notify_one();
  }
  return reply;
}

std::optional<std::string> HistoryStore::take_problem() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(new_problem_, std::nullopt);
}

void HistoryStore::work() {
  const auto next_query = [this] {
    return std::ranges::find_if(tickets_, [](const auto& entry) { return entry.second.query.has_value(); });
  };
  std::unique_lock lock(mutex_);
  while (!stopping_ || !added_.empty()) {
    changed_.wait(lock, [&] { return stopping_ || !added_.empty() || next_query() != tickets_.end(); });
    const auto ticket = next_query();
    const std::uint64_t number = ticket == tickets_.end() ? 0 : ticket->first;
    const auto query = number == 0 ? std::nullopt : std::exchange(ticket->second.query, std::nullopt);
    std::deque<Batch> batches = std::exchange(added_, {});
    lock.unlock();
    write_all(std::move(batches));
    std::string bytes = query ? answer(*query) : "";
    lock.lock();
    if (const auto asked = tickets_.find(number); asked != tickets_.end()) asked->second.answer = std::move(bytes);
  }
}

void HistoryStore::write_all(std::deque<Batch> batches) {
  std::ranges::move(batches, std::back_inserter(unwritten_));
  while (unwritten_.size() > kMostBatches) unwritten_.pop_front();
  for (; !unwritten_.empty() && open(); unwritten_.pop_front()) {
    if (const auto written = database_->write(unwritten_.front()); !written) return fail(written.error());
    problem_.clear();
  }
}

std::string HistoryStore::answer(const v1::Query& query) {
  v1::NodeHistory history;
  if (open()) {
    if (auto read = database_->read(query, clock_.wall_us())) {
      history = std::move(*read);
    } else {
      fail(read.error());
    }
  }
  history.set_node(node_);
  history.set_problem(problem_);
  return history.SerializeAsString();
}

bool HistoryStore::open() {
  if (database_ && ::access(path_.c_str(), F_OK) == 0) return true;
  database_.reset();  // somebody may have deleted the file
  auto opened = Database::open(path_);
  if (opened) {
    database_ = std::move(*opened);
  } else {
    fail(opened.error());
  }
  return database_.has_value();
}

// The file is opened again for the next batch, in case its disk was read-only or has been replaced.
void HistoryStore::fail(const SqlError& error) {
  database_.reset();
  std::string problem = path_ + " cannot be used: " + error.text;
  if (error.damaged && std::rename(path_.c_str(), (path_ + ".damaged").c_str()) == 0) {
    ::unlink((path_ + "-wal").c_str());
    problem += ". It was renamed to " + path_ + ".damaged, and a new history begins";
  }
  if (!std::exchange(problem_, problem).empty() && !error.damaged) return;
  const std::scoped_lock lock(mutex_);
  new_problem_ = std::move(problem);
}

}  // namespace hapair::history
