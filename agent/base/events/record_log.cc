#include "agent/base/events/record_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string_view>

#include "agent/base/os/worker_thread.h"

namespace hapair::agent {
namespace {

constexpr const char* kJournalSocket = "/run/systemd/journal/socket";
constexpr std::size_t kMaxWaiting = 8192;
constexpr auto kTryAgain = std::chrono::seconds(1);  // the retry interval for a full disk
// Only this much of the end of a file is read at the start. It is enough to fill the memory.
constexpr std::uint64_t kMaxReadBytes = 8U << 20;

class JournalSink final : public RecordSink {
 public:
  explicit JournalSink(const NodeName& node) : node_(node) {}

  void write(const LoggedRecord& record) override {
    // Check each time, because the journal may start after hapaird.
    if (::access(kJournalSocket, W_OK) != 0) {
      const std::string line = std::string(text_of(record.record.severity)) + ": " + record.record.text + "\n";
      std::fwrite(line.data(), 1, line.size(), stderr);
      return;
    }
    std::vector<std::string> fields = journal_fields(record, node_);
    std::vector<iovec> parts;
    parts.reserve(fields.size());
    for (std::string& field : fields) parts.push_back({field.data(), field.size()});
    sd_journal_sendv(parts.data(), static_cast<int>(parts.size()));
  }

 private:
  NodeName node_;
};

// The last kMaxReadBytes of the file, from the start of a line; empty if it does not exist.
std::expected<std::string, std::string> end_of_file(const std::string& path) {
  const Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid() && errno == ENOENT) return "";
  struct stat st{};
  if (!fd.valid() || ::fstat(fd.get(), &st) != 0) return std::unexpected(errno_text(path + " cannot be read"));
  const auto size = static_cast<std::uint64_t>(st.st_size);
  std::uint64_t at = size > kMaxReadBytes ? size - kMaxReadBytes : 0;
  const bool cut = at > 0;
  std::string content(static_cast<std::size_t>(size - at), '\0');
  std::size_t filled = 0;
  while (filled < content.size()) {
    const ssize_t n = ::pread(fd.get(), content.data() + filled, content.size() - filled, static_cast<off_t>(at));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return std::unexpected(errno_text(path + " cannot be read"));
    if (n == 0) break;
    filled += static_cast<std::size_t>(n);
    at += static_cast<std::uint64_t>(n);
  }
  content.resize(filled);
  if (cut) content.erase(0, content.find('\n') + 1);
  return content;
}

bool is_alert(const LoggedRecord& logged) { return logged.record.kind.starts_with("pacemaker-"); }

}  // namespace

std::unique_ptr<RecordSink> journal_or_stderr(const NodeName& node) { return std::make_unique<JournalSink>(node); }

RecordLog::RecordLog(std::string state_dir, std::uint64_t file_bytes, const Clock& clock, const BootId& boot_id,
                     std::unique_ptr<RecordSink> sink)
    : path_(std::move(state_dir) + "/records.jsonl"),
      file_bytes_(file_bytes),
      clock_(&clock),
      boot_id_(boot_id),
      // Number the events from the wall clock in microseconds, so that a later hapaird starts with higher numbers.
      last_number_(static_cast<std::uint64_t>(clock.wall_us())),
      sink_(std::move(sink)) {}

std::expected<std::unique_ptr<RecordLog>, std::string> RecordLog::open(const std::string& state_dir,
                                                                       std::uint64_t file_bytes, const Clock& clock,
                                                                       const BootId& boot_id,
                                                                       std::unique_ptr<RecordSink> sink) {
  std::unique_ptr<RecordLog> log(new RecordLog(state_dir, file_bytes, clock, boot_id, std::move(sink)));
  if (auto loaded = log->load(); !loaded) return std::unexpected(loaded.error());
  log->thread_ = start_worker([raw = log.get()] { raw->work(); });
  return log;
}

std::expected<void, std::string> RecordLog::load() {
  for (const std::string& path : {path_ + ".1", path_}) {
    const auto content = end_of_file(path);
    if (!content) return std::unexpected(content.error());
    std::string_view rest = *content;
    while (!rest.empty()) {
      const std::size_t end = rest.find('\n');
      auto record = LoggedRecord::from_json_line(rest.substr(0, end));
      // A line without a newline is torn, even if it parses.
      if (record && end != std::string_view::npos) {
        remember(std::move(*record));
      } else {
        ++unreadable_lines_;
      }
      rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
    }
  }
  file_ = Fd(::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!file_.valid() && (errno == EROFS || errno == ENOSPC || errno == EDQUOT)) return {};  // it is opened later
  struct stat st{};
  if (!file_.valid() || ::fstat(file_.get(), &st) != 0) return std::unexpected(errno_text(path_ + " cannot be opened"));
  file_used_ = static_cast<std::uint64_t>(st.st_size);
  // Start the next event on a new line, even after a crash.
  char last = '\n';
  if (st.st_size > 0 && ::pread(file_.get(), &last, 1, st.st_size - 1) == 1 && last != '\n') {
    if (::write(file_.get(), "\n", 1) == 1) ++file_used_;
  }
  return {};
}

RecordLog::~RecordLog() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void RecordLog::remember(LoggedRecord record) {
  last_decision_ = std::max(last_decision_, record.record.decision);
  const bool alert = is_alert(record);
  memory_.push_back(std::move(record));
  if (alert && ++alerts_ > kAlertsInMemory) {
    memory_.erase(std::ranges::find_if(memory_, is_alert));
    --alerts_;
  }
  if (memory_.size() <= kRecordsInMemory) return;
  if (is_alert(memory_.front())) --alerts_;
  memory_.pop_front();
}

const LoggedRecord& RecordLog::append(Record record) {
  remember({std::move(record), clock_->wall_us(), boot_id_, ++last_number_});
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(memory_.back());
    if (waiting_.size() > kMaxWaiting) {
      waiting_.pop_front();
      ++dropped_;
    }
  }
  changed_.notify_one();
  return memory_.back();
}

std::function<bool()> RecordLog::sync() {
  const std::lock_guard lock(mutex_);
  changed_.notify_one();
  return [this, number = ++syncs_asked_] { return syncs_done_ >= number; };
}

void RecordLog::work() {
  std::unique_lock lock(mutex_);
  while (true) {
    const auto woken = [this] { return stopping_ || !waiting_.empty() || syncs_done_ < syncs_asked_; };
    if (unwritten_.empty()) {
      changed_.wait(lock, woken);
    } else if (!changed_.wait_for(lock, kTryAgain, woken)) {
      lock.unlock();
      write_lines();
      lock.lock();
      continue;
    }
    const std::uint64_t sync = syncs_asked_;
    if (waiting_.empty() && syncs_done_ == sync) return write_lines();
    std::deque<LoggedRecord> batch;
    batch.swap(waiting_);
    const std::uint64_t dropped = std::exchange(dropped_, 0);
    lock.unlock();
    if (dropped > 0) {
      LoggedRecord gap = batch.front();
      gap.record = {gap.record.when,
                    Severity::warning,
                    "records-dropped",
                    PoolName{},
                    0,
                    std::to_string(dropped) + " earlier events were not written, because the disk of " + path_ +
                        " or the journal stalled; check that disk",
                    {}};
      batch.push_front(std::move(gap));
    }
    for (const LoggedRecord& record : batch) {
      sink_->write(record);
      unwritten_.push_back(record.json_line() + "\n");
      if (!in_trouble_) write_lines();
      if (unwritten_.size() <= kRecordsInMemory) continue;
      unwritten_.pop_front();
      ++left_out_;
    }
    if (in_trouble_) write_lines();
    if (syncs_done_ < sync && file_.valid()) ::fdatasync(file_.get());
    syncs_done_ = sync;
    lock.lock();
  }
}

// Oldest first. Lines that cannot be written stay queued.
void RecordLog::write_lines() {
  for (; !unwritten_.empty(); unwritten_.pop_front()) {
    const std::string why = write_to_file(unwritten_.front());
    if (why.empty()) continue;
    if (!std::exchange(in_trouble_, true)) {
      log_to_journal("records-not-written", why +
                                                "; events stay in memory and in the journal, and are written when the "
                                                "disk recovers. If hapaird restarts first, `hapair why` loses them");
    }
    return;
  }
  if (!std::exchange(in_trouble_, false)) return;
  const std::uint64_t lost = std::exchange(left_out_, 0);
  log_to_journal("records-written",
                 path_ + " is writable again, " +
                     (lost == 0 ? std::string("and all queued events were written")
                                : "but the " + std::to_string(lost) + " oldest queued events were dropped"));
}

// Returns the error, or an empty string on success.
std::string RecordLog::write_to_file(const std::string& line) {
  if (!file_.valid()) {
    file_ = Fd(::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!file_.valid()) return errno_text(path_ + " cannot be opened");
    file_used_ = static_cast<std::uint64_t>(std::max<off_t>(::lseek(file_.get(), 0, SEEK_END), 0));
  }
  if (file_used_ > 0 && file_used_ + line.size() > file_bytes_) {
    Fd next;
    // The file is missing if the last attempt failed after the rename.
    if (::rename(path_.c_str(), (path_ + ".1").c_str()) == 0 || errno == ENOENT) {
      next = Fd(::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    }
    if (!next.valid()) return errno_text(path_ + " cannot be rotated");
    file_ = std::move(next);
    file_used_ = 0;
  }
  const ssize_t n = ::write(file_.get(), line.data(), line.size());
  if (n == static_cast<ssize_t>(line.size())) {
    file_used_ += line.size();
    return "";
  }
  const std::string why =
      n < 0 ? errno_text(path_ + " cannot be written") : path_ + " cannot be written: the disk is full";
  // Truncate a partial line. If that fails, end it, so that the next line is intact.
  if (n > 0 && ::ftruncate(file_.get(), static_cast<off_t>(file_used_)) != 0) {
    file_used_ += static_cast<std::uint64_t>(n);
    if (::write(file_.get(), "\n", 1) == 1) ++file_used_;
  }
  return why;
}

void RecordLog::log_to_journal(const std::string& kind, const std::string& text) {
  LoggedRecord logged;
  logged.record = {clock_->now(), Severity::warning, kind, PoolName{}, 0, text, {}};
  logged.wall_us = clock_->wall_us();
  logged.boot_id = boot_id_;
  sink_->write(logged);
}

}  // namespace hapair::agent
