// A program that an agent runs. It needs no timeout, because hapaird ends the agent's whole process group.
#pragma once

#include <sys/types.h>
#include <chrono>
#include <expected>
#include <string>
#include <vector>
#include "ccm/base/fd.h"

namespace hapair::files {

class Child {
 public:
  // Starts it, so that several can run at once. `input` is the descriptor of its standard input, if it has one.
  explicit Child(std::vector<std::string> words, int input = -1);
  // Its output, or why it has failed. For a daemon, this returns once it has gone into the background.
  std::expected<std::string, std::string> wait();
  // Kills it if it does not end in time, and then returns false. wait() would then block until it has ended.
  [[nodiscard]] bool ends_within(std::chrono::milliseconds limit) const;
  // Also after a failure.
  [[nodiscard]] std::string output() const;
  [[nodiscard]] int exit_status() const { return exit_status_; }

 private:
  std::string name_;
  Fd output_;  // a file, because a daemon would keep a pipe open
  pid_t pid_ = 0;
  int start_error_ = 0;
  int exit_status_ = -1;
};

bool is_installed(const std::string& program);

}  // namespace hapair::files
