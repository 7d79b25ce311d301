// The steps of `hapair apply` that examine this node and change nothing.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

NodeIdentity identify_node(const Common& common);
NodePlan plan_node(const Common& common, const Delivery& delivery, const StagedConfig& staged);
// Fills in what the daemons must do to run `next`.
void plan_activation(const Common& common, const agent::AgentConfig& next, NodePlan& plan);
// Why new or changed pools could not start here. Unless it is `prepared`, what hapair prepare would add does not count.
std::vector<std::string> unready_changed_pools(const Common& common, const agent::AgentConfig& next,
                                               bool prepared = true);

std::vector<std::string> new_mailbox_disks(const Common& common, const agent::AgentConfig& next);
// Turns the problems that this node runs with already into warnings, so that they block no repair. With `for_new_node`,
// those of the storage remain, because a move to that node would lose data.
void tolerate_active_problems(const Common& common, bool for_new_node, NodePlan& plan);

}  // namespace hapair::cli
