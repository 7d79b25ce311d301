// A planned move of a pool: whoever has something against it is asked first. What fails is moved without asking.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

void Engine::on(Instant now, const VetoDone& event) {
  if (const auto move = moves_.on_vetoes(now, event))
    driver_.fire(now, event.pool, Trigger{move->event, move->decision});
}

}  // namespace hapair::agent
