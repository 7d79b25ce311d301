// Lists the operators' holds on both nodes.
#pragma once

#include <set>
#include <string_view>
#include "agent/health/facts.h"

namespace hapair::agent {

// The holds that both nodes store. Maintenance of a node and disabled actions are local, and are not among them.
std::set<HoldKey> shared_holds(const control::v1::StatusReply& status);
// This node's part of the list, which it also sends to its partner.
std::vector<control::v1::Hold> own_holds(const control::v1::StatusReply& status, const HoldNoteMap& notes);
void list_holds(const control::v1::StatusReply& status, const HealthFacts& facts, control::v1::Health& health);

bool held_by_apply(const control::v1::StatusReply& status);
// The standby of a node that has missed a change of the configuration. Null if there is none.
const control::v1::Hold* outdated_file_hold(const control::v1::Health& health);

}  // namespace hapair::agent
