// Shows that both nodes have the same mailbox disks, before `hapair apply` installs a configuration with them.
// A disk is identified by its position in ccm.mailbox_disks, because its path may differ between the nodes.
#pragma once

#include <array>
#include <expected>
#include <set>
#include <string>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/pair_node.h"

namespace hapair::cli {

// The disks that are new to this node, and those on which it has never seen its running partner.
std::set<std::size_t> doubtful_mailboxes(const Common& common, const agent::AgentConfig& next);
// Those of both nodes. Empty if the partner is down, or is too old to read a mark.
std::set<std::size_t> mailboxes_to_compare(const std::array<NodePlan, 2>& plans);

// The partner's part: answers what the disk at `position` has in the place of the mark.
std::expected<std::string, std::string> mark_on_mailbox(const agent::AgentConfig& next, std::size_t position);

// `delivery` is the partner's. With `force`, a disk that a node cannot use now is skipped.
std::expected<void, std::string> compare_mailboxes(const agent::AgentConfig& next,
                                                   const std::set<std::size_t>& positions, const PairNode& partner,
                                                   Delivery delivery, bool force);

}  // namespace hapair::cli
