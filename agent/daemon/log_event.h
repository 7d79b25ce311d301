// How a service of hapaird logs an event that belongs to no pool and no decision.
#pragma once

#include <functional>
#include <string>

#include "agent/core/model/model.h"

namespace hapair::agent {

using LogEvent = std::function<void(Severity, const std::string& kind, const std::string& text)>;

}  // namespace hapair::agent
