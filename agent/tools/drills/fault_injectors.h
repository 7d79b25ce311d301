// Causes and undoes a fault on the node where `hapair drill inject` runs.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/config/drill_config.h"
#include "agent/tools/client/contact.h"
#include "agent/tools/drills/catalogue.h"

namespace hapair::drills {

using Done = std::expected<void, std::string>;

class FaultInjector {
 public:
  virtual ~FaultInjector() = default;
  FaultInjector(const FaultInjector&) = delete;
  FaultInjector& operator=(const FaultInjector&) = delete;
  virtual Done inject() = 0;
  // Also call it after a failed inject(), which may have been half done. A second call does nothing.
  virtual Done undo() = 0;
  // When the watchdog was last fed, if inject() has left it to expire.
  [[nodiscard]] virtual std::optional<Instant> last_feed() const { return std::nullopt; }

 protected:
  FaultInjector() = default;
};

struct InjectorContext {
  cli::Common common;
  agent::AgentConfig config;
  agent::DrillConfig drills;
};

// For the node that has the fault. The error says why the fault cannot be injected there. Changes nothing.
std::expected<std::unique_ptr<FaultInjector>, std::string> injector_on_partner(const Fault& fault,
                                                                               const InjectorContext& place);
// For the node that runs the drill. It injects power loss and planned moves, and powers a fenced partner on again.
std::expected<std::unique_ptr<FaultInjector>, std::string> injector_on_observer(const Fault& fault,
                                                                                const InjectorContext& place);

}  // namespace hapair::drills
