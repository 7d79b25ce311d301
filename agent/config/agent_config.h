// The validated /etc/hapair/hapair.json. All errors are reported at once, with file, line, key, what was found and what
// is allowed. For conflicting times, the message shows the arithmetic.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "agent/config/policy_config.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

// Where external agents and hapair's own programs are found.
struct AgentPlaces {
  std::string ocf_root = "/usr/lib/ocf";
  std::vector<std::string> fence_path{"/usr/sbin", "/sbin"};  // for fence agents given by a bare name
  std::string reserve_program;                                // hapair-reserve; empty: it was not found
  std::string daemon_program;                                 // hapaird; empty if not found
  std::string ccm_program;                                    // ccmd; empty if not found
  std::string ping_program = "/bin/ping";

  // Honours $OCF_ROOT. hapair's own programs are looked for beside the running one first.
  static AgentPlaces from_environment();
};

struct AgentConfig {
  ccm::PairConfig pair;
  std::string state_dir;
  HeartbeatConfig heartbeat;
  ArbiterKind arbiter = ArbiterKind::none;
  PacemakerConfig pacemaker;
  CorosyncConfig corosync;
  std::vector<AlertAgentConfig> alerts;
  LeaseConfig lease;
  FencingConfig fencing;
  TakeoverConfig takeover;
  GivebackConfig giveback;
  bool hand_over_at_shutdown = true;
  std::uint64_t record_file_bytes = 0;  // the limit for each of the two event log files
  std::vector<PoolConfig> pools;
  AgentPlaces places;
  ccm::ConfigSource source;                        // for positions in later messages
  std::shared_ptr<const nlohmann::json> document;  // as it was written, for this node
  bool shared_file = false;                        // the file describes both nodes

  [[nodiscard]] std::string control_socket() const { return pair.run_dir + "/hapair.sock"; }
  // The socket for Pacemaker's alert agent, which runs as hacluster.
  [[nodiscard]] std::string alert_socket() const { return pair.run_dir + "/alerts.sock"; }
};

std::expected<AgentConfig, ccm::ConfigProblems> load_agent_config(
    const std::string& file, const AgentPlaces& places = AgentPlaces::from_environment());
std::expected<AgentConfig, ccm::ConfigProblems> read_agent_config(ccm::Document document, const AgentPlaces& places);

// The mailbox disks that vote on ownership: the first one, or the first three. Two disks tolerate no more failures than
// one, and four no more than three.
std::vector<std::string> deciding_disks(const ccm::PairConfig& pair);

}  // namespace hapair::agent
