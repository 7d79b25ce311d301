#include "agent/types/drbd/drbd_events.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <array>
#include <csignal>
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/spawn.h"

namespace hapair::agent {
namespace {

std::string value_in(std::string_view line, std::string_view key) {
  const std::size_t at = line.find(key);
  if (at == std::string_view::npos) return "";
  const std::string_view rest = line.substr(at + key.size());
  return std::string(rest.substr(0, rest.find(' ')));
}

}  // namespace

DrbdEvent parse_drbd_event(std::string_view line) {
  using Kind = DrbdEvent::Kind;
  DrbdEvent event{.resource = value_in(line, " name:"),
                  .disk = value_in(line, " disk:"),
                  .peer_disk = value_in(line, " peer-disk:")};
  const bool call = line.starts_with("call helper ");
  if (line.contains(" connection:Connected")) event.kind = Kind::connected;
  if (line.contains(" helper:fence-peer")) event.kind = call ? Kind::handler_called : Kind::handler_ended;
  if (line.contains(" helper:split-brain") && call) event.kind = Kind::split_brain;
  return event;
}

// setpriv ends the program with hapaird, however that ends.
bool DrbdEvents::start() {
  std::array<int, 2> ends{};
  if (running() || ::access("/proc/drbd", F_OK) != 0 || ::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  Fd reading(ends[0]);
  const Fd writing(ends[1]);
  const auto pid = spawn({.argv = {program_named("setpriv"), "--pdeathsig", "KILL", "drbdsetup", "events2", "all"},
                          .environment = usual_environment(),
                          .out = writing.get(),
                          .isolated = true});
  if (!pid) return false;
  pid_ = *pid;
  pipe_ = std::move(reading);
  ::fcntl(pipe_.get(), F_SETFL, O_NONBLOCK);
  source_ = watch_fd(
      loop_, pipe_.get(), EPOLLIN,
      [](sd_event_source*, int, std::uint32_t, void* self) {
        static_cast<DrbdEvents*>(self)->on_readable_();
        return 0;
      },
      this);
  return true;
}

std::vector<DrbdEvent> DrbdEvents::drain() {
  std::array<char, 4096> buffer{};
  ssize_t count = -1;
  while (running() && (count = ::read(pipe_.get(), buffer.data(), buffer.size())) > 0)
    partial_line_.append(buffer.data(), static_cast<std::size_t>(count));
  std::vector<DrbdEvent> events;
  for (std::size_t end = 0; (end = partial_line_.find('\n')) != std::string::npos; partial_line_.erase(0, end + 1))
    events.push_back(parse_drbd_event(std::string_view(partial_line_).substr(0, end)));
  if (count == 0) stop();
  return events;
}

// The program may be blocked in the kernel, so it is reaped only if it has ended.
void DrbdEvents::stop() {
  if (!running()) return;
  source_.reset();
  pipe_.reset();
  partial_line_.clear();
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, WNOHANG);
}

}  // namespace hapair::agent
