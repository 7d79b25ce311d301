// What health is derived from, beside the status. All of it is cached, so that an answer never waits.
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "agent/config/exposure.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/health/finding.h"
#include "agent/health/holds/hold_notes.h"
#include "agent/health/readiness/readiness_call.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// The results of this node's background checks.
struct LocalFacts {
  struct LossyLink {
    std::string title;  // "rail main"
    std::string problem;
    std::string remedy;
    bool is_rail = false;
  };
  struct UnsteadyLink {
    std::string title;
    int near_misses = 0;
  };
  struct TakenAddress {
    std::string pool;
    std::string address;
    std::string other_host;
  };

  struct PoolSpace {
    control::v1::PoolSpace space;
    int warning_percent = 0;
    bool low = false;  // at least that much is used
  };

  NodeFaults faults{};
  std::string file_problem{};       // for NodeFaults::kFileInvalid
  bool key_replaced = false;        // `file_problem` is then the name of the key file
  bool file_needs_restart = false;  // for NodeFaults::kFileNotLoaded
  int voting_disks = 0;
  std::vector<std::string> conflicts{};
  std::vector<std::string> volatile_caches{};
  std::vector<std::vector<ReadinessGap>> gaps{};  // by pool
  std::bitset<ccm::kMaxPools> wrong_storage{};    // that pool's only gap then says why
  std::vector<LossyLink> lossy_links{};
  std::vector<UnsteadyLink> unsteady_links{};
  std::vector<TakenAddress> taken_addresses{};
  std::vector<Exposure> exposures{};
  std::vector<PoolSpace> spaces{};
  std::vector<std::pair<std::string, std::string>> outside_storage{};  // a pool, and what does not move with it
  std::vector<std::string> config_problems{};                          // others of the active configuration
};

struct HealthFacts {
  LocalFacts local{};
  bool automatic_takeover = true;
  std::optional<PartnerView> partner{};
  bool partner_stays_off = false;            // the partner's power reads "off", and hapair will not switch it on
  control::v1::NodeReport partner_report{};  // empty unless it is recent
  HoldNoteMap hold_notes{};
  std::vector<control::v1::PoolSummary> services{};  // by pool: its service, addresses and clients
  std::vector<Advice> to_do{};                       // by pool: what an operator can do for it; may be empty
};

// True if `facts.partner` is current.
bool partner_reports(const control::v1::StatusReply& status, const HealthFacts& facts);

}  // namespace hapair::agent
