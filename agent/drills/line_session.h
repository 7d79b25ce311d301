// Another process that answers a JSON object a line: a guardian or a probe, here or through drills.partner_command.
#pragma once

#include <sys/types.h>

#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/render/json.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::drills {

class LineSession {
 public:
  // words[0] is an absolute path. `inherited` stays open in it, under the same number; -1: nothing.
  static std::expected<LineSession, std::string> start(const std::vector<std::string>& words, int inherited = -1);
  LineSession(LineSession&&) = default;
  LineSession& operator=(LineSession&&) = default;
  // Its standard input ends, which tells it that nobody is there any more.
  ~LineSession() = default;

  void send(const std::string& line);
  // The next object that has `key`, waited for; others are passed over. Nothing: it did not come, or the process ended.
  std::optional<cli::Json> await(const std::string& key, Duration patience);
  // What has come, without a wait.
  std::vector<cli::Json> take();
  [[nodiscard]] bool over() const { return over_; }
  // What it said on standard error: one line.
  [[nodiscard]] std::string complaint() const;
  // Closes its input and waits for its end.
  void finish(Duration patience);

 private:
  LineSession() = default;
  void read(Duration patience);

  pid_t pid_ = 0;
  Fd in_;
  Fd out_;
  Fd errors_;
  std::string heard_;
  std::deque<cli::Json> lines_;
  bool over_ = false;
};

}  // namespace hapair::drills
