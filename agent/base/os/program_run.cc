#include "agent/base/os/program_run.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>

#include "agent/base/os/spawn.h"
#include "ccm/base/fd.h"

namespace hapair::cli {

// A child that hangs in the kernel is left behind, because waiting for it would hang this program too.
std::expected<Ran, std::string> run_program(const std::vector<std::string>& words, Output output, Duration wait_limit) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(errno_text("pipe"));
  const Fd out(ends[0]);
  Fd in(ends[1]);
  const bool errors = output == Output::errors;
  const auto pid = agent::spawn({.argv = words, .out = errors ? -1 : in.get(), .err = errors ? in.get() : -1});
  if (!pid) {
    errno = pid.error();
    return std::unexpected(errno_text(words.front()));
  }
  in.reset();
  Ran ran;
  const SystemClock clock;
  const Instant end = clock.now() + wait_limit;
  while (!ran.ended) {
    pollfd wait{.fd = out.get(), .events = POLLIN, .revents = 0};
    const auto left = std::max<std::int64_t>((end - clock.now()) / std::chrono::milliseconds(1), 0);
    if (::poll(&wait, 1, static_cast<int>(left)) <= 0) break;
    std::array<char, 4096> bytes{};
    const ssize_t n = ::read(out.get(), bytes.data(), bytes.size());
    if (n > 0) ran.output_text.append(bytes.data(), static_cast<std::size_t>(n));
    ran.ended = n <= 0;
  }
  if (!ran.ended) ::kill(*pid, SIGKILL);
  ::waitpid(*pid, &ran.status, ran.ended ? 0 : WNOHANG);
  return ran;
}

}  // namespace hapair::cli
