// `hapair drill inject` starts the guardian, a helper process that injects one fault and always undoes it. It talks to
// the drill command on the observer (the node that runs the drill) over standard input and output.
//
// The guardian runs in its own session, so it outlives the command and the ssh connection. It undoes the fault on
// request, at the time limit, or when standard input ends. In the last case, the guardian on the observer's node also
// restores the pair (recovery.h).
//
// Each answer is one line of JSON:
//   request  answer
//   (none)   {"ready": true, "node": ..., "boot_id": ...}, or {"refused": SENTENCE} if nothing was done
//   time     {"now_ns": ..., "wall_us": ...}, to compare the nodes' clocks
//   go       {"injecting_ns": ...} and {"done_ns": ...}, or {"failed": SENTENCE} after undoing. For a fault that ends
//            the node, {"alive_ns": ...} follows every 5 ms. The fault "watchdog" adds "last_feed_ns" to "done_ns".
//   undo     {"undone_ns": ..., "why": "asked"|"time"|"gone", "problem": ...}, and it exits
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "agent/tools/client/contact.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::drills {

struct InjectOptions {
  std::string fault;
  std::string drill;  // its number
  std::string from;   // the node that runs the drill
  std::int64_t for_ms = 0;
  bool observer = false;  // this node runs the drill, and its partner has the fault
  int lock_fd = -1;       // the node's drill lock, if the parent already holds it
};

cli::Exit inject(const cli::Common& common, const InjectOptions& options);

// Takes this node's drill lock, so that a pair runs one drill at a time. The error names the holder.
std::expected<Fd, std::string> take_lock(const std::string& run_dir, const std::string& drill);
// Takes the lock without recording a holder, to test whether it is free.
std::expected<Fd, std::string> open_lock(const std::string& run_dir);

// Adds an entry to the event log. Retries for a while, because hapaird may be the target of the fault.
void announce(const cli::Common& common, const std::string& drill, const std::string& fault, const std::string& text,
              Duration wait_limit);

}  // namespace hapair::drills
