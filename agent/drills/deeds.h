// How a fault is made on the node where `hapair drill inject` runs, and how it is undone there.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "agent/client/contact.h"
#include "agent/config/agent_config.h"
#include "agent/config/drill_config.h"
#include "agent/drills/catalogue.h"

namespace hapair::drills {

using Done = std::expected<void, std::string>;  // the error is a sentence

class Deed {
 public:
  virtual ~Deed() = default;
  Deed(const Deed&) = delete;
  Deed& operator=(const Deed&) = delete;
  virtual Done inject() = 0;
  // Also after an inject() that failed: it may have been half done. A second call does nothing.
  virtual Done undo() = 0;

 protected:
  Deed() = default;
};

struct DeedPlace {
  cli::Common common;
  agent::AgentConfig config;
  agent::DrillConfig drills;
};

// On the node that has the fault. The error says why this node cannot make it; nothing was done.
std::expected<std::unique_ptr<Deed>, std::string> deed_on_partner(const Fault& fault, const DeedPlace& place);
// On the observer: faults that it makes itself, and switching its partner on again after all that cost a fence.
std::expected<std::unique_ptr<Deed>, std::string> deed_on_observer(const Fault& fault, const DeedPlace& place);

}  // namespace hapair::drills
