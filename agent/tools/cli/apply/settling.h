// Waits for the pair after a change, and judges the result.
#pragma once

#include <functional>
#include <string>
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// Returns false if this node's hapaird does not see its partner alive in time.
bool wait_until_connected(const Common& common, Duration limit = std::chrono::seconds(60));
// Gives a hapaird that has just restarted time to ask its fence devices. Returns the last status.
OptionalStatus wait_for_partner_down(const Common& common);
// Waits until the health is ok, or has stopped changing. Returns the last status.
// With `alone`, the partner is known to be down. It calls `waiting` once for each reason to wait.
OptionalStatus wait_until_settled(const Common& common, bool alone,
                                  const std::function<void(const std::string&)>& waiting);
// Empty unless the pair is critical, for a reason that is neither a hold nor as old as `before`.
std::string new_trouble(const OptionalStatus& before, const OptionalStatus& after, bool alone);
// A critical finding that a restart of the daemons could make worse, and that no new file repairs. Empty if there is
// none.
std::string obstacle_to_restart(const OptionalStatus& status);

// Waits a limited time until no pool starts or stops on either node, because such a node refuses a reload.
void wait_for_starts_and_stops(const Common& common, const std::function<void(const std::string&)>& waiting);

}  // namespace hapair::cli
