// The timeout after which the service manager kills a hapaird that does not respond.
#pragma once

#include <optional>

#include "agent/core/model/engine_events.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// The unit's WatchdogSec; zero if it has none.
Duration configured_service_timeout();

// Never sets less than the configured timeout. Does nothing if there is none.
void set_service_timeout(Duration timeout);

// An overloaded node gets more time, because a restart needs far more CPU than the late loop does. Any overload gets
// the largest factor, because a starved loop cannot ask for more.
// A hapaird that really hangs must still be replaced before its node is fenced or reset. Pure.
class ServiceTimeout {
 public:
  explicit ServiceTimeout(Duration configured) : configured_(configured), current_(configured) {}

  // Returns the timeout if it has changed.
  std::optional<Duration> update(Instant now, bool overloaded, const EnginePolicy& policy);

 private:
  Duration configured_;
  Duration current_;
  Instant longer_until_ = Instant::min();
};

}  // namespace hapair::agent
