// Observations of the partner (evidence), and the state that follows from them (verdict). A verdict is only an
// assessment; a takeover needs a permit from agent/core.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::heartbeat {

// The partner states of docs/glossary.md.
enum class Verdict : std::uint8_t {
  unknown,            // nothing was observed yet, or the local ccmd is silent
  unproven,           // something answers, but has not authenticated
  alive,              // all heartbeats are current
  storage_stalled,    // alive, but a consumer reports no I/O progress
  agent_hung,         // ccmd runs, but hapaird has hung or exited
  hung,               // its memory is readable, but no heartbeat advances
  rebooted,           // it has a new boot ID, or is first seen while booting, and serves nothing until hapaird runs
  ccm_restarted,      // a new incarnation in the same boot, which says nothing about the pools
  leaving,            // it published storage-stopping or shutting-down
  panicked,           // its crash kernel reports a panic
  ccm_gone,           // the host answers, but ccmd is not running
  interconnect_lost,  // the rails are silent, but another link has heartbeats
  unreachable,        // every link is silent: it is down or cut off
};
std::string_view text_of(Verdict verdict);
// True if its hapaird responds, so that its published state is current.
constexpr bool answers(Verdict verdict) { return verdict == Verdict::alive || verdict == Verdict::storage_stalled; }

// One observed fact, with its time and channel.
struct Evidence {
  Instant when;
  std::string channel;  // "rail ib0", "network mgmt", "own CCM"
  std::string fact;     // a sentence
};

// The partner has stayed in one boot or shutdown phase for longer than configured. This changes no verdict and moves no
// pool.
struct PhaseStall {
  BootId boot_id;
  ccm::BootPhase phase = ccm::BootPhase::unknown;
  Duration in_phase{};  // the time spent in the phase when the stall was noticed
  Duration bound{};
};

struct Assessment {
  Verdict verdict = Verdict::unknown;
  Instant since;                  // when this verdict was reached
  std::vector<Evidence> because;  // oldest first
  bool agent_left = false;        // for agent_hung: hapaird was stopped deliberately
  bool own_link_down = false;  // for unreachable: the local link is down, so this node may be the one that is cut off
  // For interconnect_lost: the partner's heartbeats arrive, but show that it has not heard this node since this time.
  std::optional<Instant> deaf_since{};
  std::optional<PhaseStall> stalled;  // from its last authenticated page
  std::string hung_client;            // a consumer other than hapaird whose heartbeat has stopped; changes no verdict
};

}  // namespace hapair::heartbeat
