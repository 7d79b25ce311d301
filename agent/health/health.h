// Answers "could the pair fail over now?" for both directions, from what hapaird already knows. It runs no check.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "proto/control.pb.h"

namespace hapair::agent {

struct HealthFacts {
  NodeFaults faults{};         // this node's faults
  std::string file_problem{};  // for NodeFaults::kFileInvalid
  bool automatic_takeover = true;
  std::optional<PartnerView> partner{};
  std::vector<std::string> conflicts{};
  std::vector<std::string> volatile_caches{};
  bool partner_stays_off = false;  // the partner's power reads "off", and hapair will not switch it on
};

control::v1::Health assess_health(const control::v1::StatusReply& status, const HealthFacts& facts);

}  // namespace hapair::agent
