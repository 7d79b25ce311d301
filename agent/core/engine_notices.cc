// A partner that is heard over the mailbox disks alone: every link between the two is gone, and both are well. What it
// publishes comes as it would over the rails, in an order that never goes back (partner_blocks.h), so whatever two
// nodes settle with each other they can settle so. The cut itself begins nothing: the verdict stays interconnect-lost,
// which takes nothing over and gives nothing back. An operator, a shutdown, a resource that fails or a partner that
// asks begins it. Each must have seen the other: an agent that started during the cut takes no notice before it has
// read a page.
#include <fmt/core.h>

#include <optional>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::on(Instant /*now*/, const PartnerHeard& event) { partner_.on_heard(event.heard, event.channel); }

}  // namespace hapair::agent
