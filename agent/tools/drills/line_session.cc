#include "agent/tools/drills/line_session.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <thread>

#include "agent/base/os/printable.h"
#include "agent/base/os/spawn.h"

namespace hapair::drills {

using cli::Json;

std::expected<LineSession, std::string> LineSession::start(const std::vector<std::string>& words, int inherited) {
  std::array<int, 2> to{};
  std::array<int, 2> from{};
  if (::pipe2(to.data(), O_CLOEXEC) != 0) return std::unexpected(errno_text("pipe"));
  const Fd its_in(to[0]);
  LineSession session;
  session.in_ = Fd(to[1]);
  if (::pipe2(from.data(), O_CLOEXEC) != 0) return std::unexpected(errno_text("pipe"));
  session.out_ = Fd(from[0]);
  const Fd its_out(from[1]);
  session.errors_ = Fd(::memfd_create("hapair-drill-errors", MFD_CLOEXEC));
  const auto pid = agent::spawn(
      {.argv = words, .in = its_in.get(), .out = its_out.get(), .err = session.errors_.get(), .keep_open = inherited});
  if (!pid) {
    errno = pid.error();
    return std::unexpected(errno_text(words.front()));
  }
  session.pid_ = *pid;
  return session;
}

void LineSession::send(const std::string& line) {
  const std::string bytes = line + "\n";
  // Ignore errors; the next read detects a process that has exited.
  static_cast<void>(!::write(in_.get(), bytes.data(), bytes.size()));
}

void LineSession::read(Duration wait_limit) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(std::max(wait_limit, Duration{}));
  pollfd wait{.fd = out_.get(), .events = POLLIN, .revents = 0};
  if (over_ || ::poll(&wait, 1, static_cast<int>(ms.count())) <= 0) return;
  std::array<char, 65536> bytes{};
  const ssize_t n = ::read(out_.get(), bytes.data(), bytes.size());
  over_ = n <= 0;
  if (n > 0) heard_.append(bytes.data(), static_cast<std::size_t>(n));
  std::size_t from = 0;
  for (std::size_t line = heard_.find('\n'); line != std::string::npos; line = heard_.find('\n', from)) {
    Json json = Json::parse(heard_.substr(from, line - from), nullptr, false);
    if (json.is_object()) lines_.push_back(std::move(json));
    from = line + 1;
  }
  heard_.erase(0, from);
}

std::optional<Json> LineSession::await(const std::string& key, Duration wait_limit) {
  const SystemClock clock;
  const Instant until = clock.now() + wait_limit;
  while (true) {
    while (!lines_.empty()) {
      Json json = std::move(lines_.front());
      lines_.pop_front();
      if (json.contains(key) || json.contains("refused")) return json;
    }
    if (over_ || clock.now() >= until) return std::nullopt;
    read(until - clock.now());
  }
}

std::vector<Json> LineSession::take() {
  read(Duration{});
  std::vector<Json> all(std::make_move_iterator(lines_.begin()), std::make_move_iterator(lines_.end()));
  lines_.clear();
  return all;
}

std::string LineSession::complaint() const {
  std::array<char, 4096> bytes{};
  const ssize_t n = ::pread(errors_.get(), bytes.data(), bytes.size(), 0);
  return agent::printable_line(
      agent::last_line(std::string_view(bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(n, 0)))));
}

void LineSession::finish(Duration wait_limit) {
  in_.reset();
  const SystemClock clock;
  const Instant until = clock.now() + wait_limit;
  while (::waitpid(pid_, nullptr, WNOHANG) == 0) {
    if (clock.now() >= until) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

}  // namespace hapair::drills
