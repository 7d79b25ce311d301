// Records the programs that hapaird is waiting for, so that its successor can end them.
//
// If hapaird is killed, the services that its resources started must survive. But an unfinished start would also
// continue, and could start a resource that the next hapaird has stopped and released. So each program has a token in
// its environment, and a file of that name exists while it runs. The next hapaird ends those programs before it probes
// any resource.
//
//   run_dir/actions/TOKEN    "SUBJECT ACTION\n", such as "pool-a/fs start\n", then the program's process group
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::agent {

class ActionLedger {
 public:
  // An empty `folder` disables the ledger.
  ActionLedger(std::string folder, const Clock& clock);

  // Call before starting a program. Returns its token; empty if it could not be recorded.
  std::string begin(const std::string& what);
  // Records the program's process group.
  void runs(const std::string& token, int group) const;
  // Call when the program has finished, so that a later hapaird does not kill daemons that it left running on purpose.
  void ended(const std::string& token) const;

  // The program's environment entry.
  static std::string setting_of(const std::string& token) { return "HAPAIR_ACTION=" + token; }

 private:
  [[nodiscard]] std::string path_of(const std::string& token) const { return folder_ + "/" + token; }

  std::string folder_;
  std::string prefix_;  // the start of each token; from a monotonic clock, so unique within a boot
  std::uint64_t next_ = 1;
};

// A program of an earlier hapaird that was still running.
struct Leftover {
  std::string what;
  int group = 0;
  bool ended = false;  // false: it hangs in the kernel despite SIGKILL

  [[nodiscard]] std::string subject() const { return what.substr(0, what.find(' ')); }
};
// Kills all programs in the ledger, and waits at most `wait_limit`. Call before starting any program.
std::vector<Leftover> end_leftovers(const std::string& folder, Duration wait_limit);

}  // namespace hapair::agent
