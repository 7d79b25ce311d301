// Poison, of the node that is told to stop: what its agent does from the order to its answer. Why that is safe:
// ccm/poison/taker.h.
//
// While an order is not answered nothing is begun here that could end in a start: no claim, no question, no acceptance
// of an offer. What was begun before is undone: claims are withdrawn, and the record holds no pool any more, so an
// agent that comes after this one stops what it finds. What the partner published before the order is forgotten; the
// shell hands on no page that was read before it.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

void Engine::on(Instant now, const Poisoned& event) { poisoning_.on_order(now, event.order); }

void Engine::on(Instant now, const PoisonOver& event) { poisoning_.on_withdrawn(now, event.order); }

}  // namespace hapair::agent
