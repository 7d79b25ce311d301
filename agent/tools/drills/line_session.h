// A child process that answers in lines of JSON: a guardian or a probe, local or through drills.partner_command.
#pragma once

#include <sys/types.h>

#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/tools/render/json.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::drills {

class LineSession {
 public:
  // words[0] is an absolute path. The child inherits the descriptor `inherited`, unless that is -1.
  static std::expected<LineSession, std::string> start(const std::vector<std::string>& words, int inherited = -1);
  LineSession(LineSession&&) = default;
  LineSession& operator=(LineSession&&) = default;
  // Closes the child's standard input, which tells it to finish.
  ~LineSession() = default;

  void send(const std::string& line);
  // Waits for the next object that has `key`, and skips others. Empty after a timeout or if the process has ended.
  std::optional<cli::Json> await(const std::string& key, Duration wait_limit);
  // Returns what has arrived, without waiting.
  std::vector<cli::Json> take();
  [[nodiscard]] bool over() const { return over_; }
  // The last line of the child's standard error.
  [[nodiscard]] std::string complaint() const;
  // Closes the child's input and waits for it to exit.
  void finish(Duration wait_limit);

 private:
  LineSession() = default;
  void read(Duration wait_limit);

  pid_t pid_ = 0;
  Fd in_;
  Fd out_;
  Fd errors_;
  std::string heard_;
  std::deque<cli::Json> lines_;
  bool over_ = false;
};

}  // namespace hapair::drills
