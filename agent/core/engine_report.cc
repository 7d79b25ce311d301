// What others see of the engine: records, the published block, the node's state.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::record(Instant now, Severity severity, std::string kind, std::optional<PoolIndex> pool,
                    std::uint64_t decision, std::string text, std::vector<std::pair<std::string, std::string>> fields) {
  struct Rendered {
    msg::Message message;
    [[nodiscard]] msg::Message render(const msg::Names& /*names*/) const { return message; }
  };
  const Rendered rendered{{severity, std::move(kind), std::move(text), std::move(fields)}};
  pool ? out_.log(now, *pool, decision, rendered) : out_.log(now, decision, rendered);
}

void Engine::on(Instant now, const LocalStrained& event) {
  strain_ = event.strain;
  out_.log(now, 0, msg::LocalHealth{strain_});
}

}  // namespace hapair::agent
