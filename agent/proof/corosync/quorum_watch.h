// Checks Corosync's quorum (agent/core/arbiter/quorum_lease.h). All calls to Corosync run on one thread, because they
// can block for ever. The event loop requests checks and takes their results under a lock that is never held during
// such a call. A check that does not complete has no result.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "agent/core/arbiter/quorum_lease.h"
#include "agent/proof/corosync/quorum_standing.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct QuorumWatchSettings {
  std::string group;  // the process group; each node has its own, named after it
  QuorumSides sides;
  std::uint64_t run_id = 0;  // identifies this run of hapaird in its messages
};

struct QuorumUpdate {
  std::optional<QuorumCheck> look;  // set if a check has completed since the last call
  std::uint64_t digest = 0;         // quorum_digest(); 0 if unknown, or if leases are disabled
  std::string problem;              // the result of no_leases_on()
  bool connected = false;
  // Why checks do not complete, or another problem. Empty if none is known. A lost connection is reported until a check
  // completes.
  std::string trouble;
  std::string text;  // from the newest check, such as "quorate, 2 of 3 votes needed ..., in ring 1.8"
};

class QuorumWatch {
 public:
  // False if the build lacks one of Corosync's libraries, in which case no check ever completes.
  static bool is_built();

  explicit QuorumWatch(const QuorumWatchSettings& settings);
  QuorumWatch(const QuorumWatch&) = delete;
  QuorumWatch& operator=(const QuorumWatch&) = delete;
  ~QuorumWatch();  // does not wait for a hung Corosync

  void look();
  [[nodiscard]] int fd() const;  // readable when there is a new result
  [[nodiscard]] QuorumUpdate take(Instant now);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;  // the thread may outlive this object in a blocked call
};

// A single check, for validating a configuration. It waits a limited time for a hung Corosync.
struct QuorumPreview {
  std::string problem;  // the result of no_leases_on()
  std::string trouble;
  std::string text;
  Duration slack{};
};
std::expected<QuorumPreview, std::string> preview_quorum(const QuorumSides& sides, Duration wait_limit);

}  // namespace hapair::agent
