// Non-blocking logging to the journal.
#pragma once

#include <string>

#include "ccm/base/log_line.h"

namespace hapair::ccm {

inline void say(int severity, const std::string& line) { log_line(severity, line); }

// A logging interface, so that the simulator can discard the output.
class Journal {
 public:
  virtual void say(int severity, const std::string& line) = 0;

 protected:
  ~Journal() = default;
};
class DaemonJournal final : public Journal {
 public:
  void say(int severity, const std::string& line) override { ccm::say(severity, line); }
};
inline Journal& daemon_journal() {
  static DaemonJournal journal;
  return journal;
}

}  // namespace hapair::ccm
