#pragma once

#include <string>
#include <vector>

#include "agent/core/model/model.h"
#include "agent/core/model/storage_identity.h"

namespace hapair::agent {

enum class OnFailure : std::uint8_t { restart, give_away, ignore };

enum class ResourceRole : std::uint8_t { other, address, reservation };

struct ResourcePlan {
  std::string name;
  std::string type;                // "ocf:heartbeat:Filesystem"; for display
  std::vector<std::size_t> after;  // indexes into the pool's list; the configuration has no cycles
  Duration start_timeout{};
  Duration stop_timeout{};
  Duration monitor_timeout{};
  Duration monitor_interval{};  // zero: not monitored
  OnFailure on_failure = OnFailure::restart;
  int restarts = 3;              // allowed until the count expires or the pool is started again
  std::uint64_t definition = 0;  // a hash of the type and the parameters that need a restart
  ResourceRole role = ResourceRole::other;
  std::uint64_t live_settings = 0;     // a hash of the parameters that another start applies while it runs
  std::vector<StorageName> storage{};  // what it starts from
  bool bypasses_gate = false;          // its pool could go on behind a closed packet gate
};

struct SequenceLimits {
  int parallel_actions = 8;                             // the limit for starts and stops, and separately for monitors
  Duration failure_timeout = std::chrono::minutes(10);  // failure counts expire this long after the last failure
};

// A reportable event of one resource.
struct ResourceNote {
  enum class Kind : std::uint8_t {
    started,
    stopped,
    probed,
    failed,
    restarting,
    recovered,
    ignored,
    slow,      // a monitor timed out once, and is repeated
    unusable,  // it is not installed or is misconfigured here
    usable,
    stray,  // found running while the partner owns the pool
    stray_gone,
  };
  Kind kind = Kind::started;
  std::size_t resource = 0;
  ResourceAction action = ResourceAction::monitor;
  ActionResult result;
};

}  // namespace hapair::agent
