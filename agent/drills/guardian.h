// `hapair drill inject`: makes one fault on the node where it runs, for the observer that talks to it over standard
// input and output, and undoes it. It is the drill's dead-man timer.
//
// The guardian is a process in a session of its own: it outlives the command that started it, and the ssh connection. A
// fault is undone when the observer says so, when its time is over, and at once when the observer is gone (the end of
// standard input), whatever happened to it. The one on the observer's node then looks after the pair until that is well
// (recovery.h).
//
//   observer   guardian                                  a JSON object a line
//              {"ready": true, "node": ..., "boot_id": ...}      or {"refused": SENTENCE}: nothing was done
//   time       {"now_ns": ..., "wall_us": ...}            to compare the clocks of the two nodes
//   go         {"injecting_ns": ...}, {"done_ns": ...}    or {"failed": SENTENCE}: undone as far as it went
//              {"alive_ns": ...} every 5 ms, of a fault that ends the node: the last one tells when
//   undo       {"undone_ns": ..., "why": "asked"|"time"|"gone", "problem": ...}, and it ends
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "agent/client/contact.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::drills {

struct InjectOptions {
  std::string fault;
  std::string drill;  // its number
  std::string from;   // who drills
  std::int64_t for_ms = 0;
  bool observer = false;  // this is the observer's node: the fault is its partner's
  int lock_fd = -1;       // the node's lock, where who started this has it already
};

cli::Exit inject(const cli::Common& common, const InjectOptions& options);

// Of a node, so that there is one drill at a time on a pair. The error says who has it.
std::expected<Fd, std::string> take_lock(const std::string& run_dir, const std::string& drill);
// The same, and nobody is told whose it is: to see whether it could be taken.
std::expected<Fd, std::string> open_lock(const std::string& run_dir);

// For the node's records; an agent that does not answer (it may be the fault) is asked again for a while.
void announce(const cli::Common& common, const std::string& drill, const std::string& fault, const std::string& text,
              Duration patience);

}  // namespace hapair::drills
