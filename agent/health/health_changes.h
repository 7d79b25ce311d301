// Decides which changes of health are logged and sent to the alert programs. Pure.
#pragma once

#include <optional>
#include <string>
#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class HealthChanges {
 public:
  // Returns the text of an event if `health` has lasted a few seconds and differs from the last one reported. So a
  // start or a planned move causes none.
  std::optional<std::string> take(Instant now, const control::v1::Health& health);

 private:
  std::string reported_;  // empty stands for ok
  std::string pending_;
  Instant pending_since_;
};

}  // namespace hapair::agent
