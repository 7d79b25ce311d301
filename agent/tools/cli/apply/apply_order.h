// Puts both nodes' steps into a safe order. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/node_messages.h"

namespace hapair::cli {

inline constexpr std::size_t kOwnNode = 0;
inline constexpr std::size_t kPartnerNode = 1;

struct OrderedStep {
  std::size_t node = kOwnNode;
  ApplyStep step = ApplyStep::install;
  std::vector<std::string> what{};  // for the plan; empty for a step that only checks or records

  bool operator==(const OrderedStep&) const = default;
};

// 1. Both nodes are prepared and verified before either is changed.
// 2. If links change, the nodes lose contact until both have restarted. Takeover is disabled on both meanwhile,
//    and both get their files first.
// 3. Running nodes come before a node that starts. The one that serves the changed pools is first, because it is the
//    one that can reject them. Otherwise a node's file is replaced just before it is loaded.
// 4. The initramfs is rebuilt last, because no pool waits for it.
// `file` is the configuration's path. `verify` asks whether new and changed pools could start.
std::vector<OrderedStep> order_steps(const std::array<NodePlan, 2>& plans, const std::string& file, bool verify);
// A partner that is down is put in standby before anything changes. That ends once it has the file.
void add_outdated_hold(const std::array<NodePlan, 2>& plans, const std::string& partner, bool partner_down,
                       std::vector<OrderedStep>& steps);

}  // namespace hapair::cli
