#include "agent/types/files/child.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include "agent/base/os/spawn.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

Child::Child(std::vector<std::string> words, int input)
    : name_(words.front()), output_(::memfd_create("output", MFD_CLOEXEC)) {
  const auto started = output_.valid() ? agent::spawn({.argv = std::move(words),
                                                       .in = input,
                                                       .out = output_.get(),
                                                       .err = output_.get(),
                                                       .search_path = true})
                                       : std::unexpected(EMFILE);
  pid_ = started.value_or(0);
  start_error_ = started ? 0 : started.error();
}

bool Child::ends_within(std::chrono::milliseconds limit) const {
  const Fd process(start_error_ == 0 ? static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)) : -1);
  pollfd ended{process.get(), POLLIN, 0};
  if (!process.valid() || ::poll(&ended, 1, static_cast<int>(limit.count())) != 0) return true;
  ::kill(pid_, SIGKILL);
  return false;
}

std::string Child::output() const {
  constexpr std::size_t kLargestOutputBytes = std::size_t{16} << 20U;
  return read_file("/proc/self/fd/" + std::to_string(output_.get()), kLargestOutputBytes).value_or("");
}

std::expected<std::string, std::string> Child::wait() {
  if (start_error_ != 0) return std::unexpected("cannot run " + name_ + ": " + std::strerror(start_error_));
  int status = 0;
  if (::waitpid(pid_, &status, 0) == pid_ && WIFEXITED(status)) exit_status_ = WEXITSTATUS(status);
  std::string said = output();
  if (exit_status_ == 0) return said;
  std::ranges::replace(said, '\n', ' ');
  const std::string reason(trimmed(said));
  return std::unexpected(name_ + (reason.empty() ? " failed without a message" : " failed: " + reason));
}

bool is_installed(const std::string& program) {
  const char* path = std::getenv("PATH");
  return std::ranges::any_of(split_trimmed(path == nullptr ? "" : path, ":"), [&program](const std::string& folder) {
    return ::access((folder + "/" + program).c_str(), X_OK) == 0;
  });
}

}  // namespace hapair::files
