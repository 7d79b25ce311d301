// The interface through which a poison fence sends its order to ccmd (ccm/wire/poison.h).
#pragma once

#include <functional>

#include "agent/core/devices/fence_steps.h"

namespace hapair::agent {

class Poisoner {
 public:
  using OnUpdate = std::function<void(const PoisonUpdate&)>;

  // Sends the order; one at a time. `on_update` is called on each change, from the loop and never from within this
  // call. Returns false, and does nothing, if ccmd is unavailable.
  virtual bool poison(OnUpdate on_update) = 0;
  // Ends the callbacks, and withdraws any order that has not been obeyed.
  virtual void withdraw_poison() = 0;

 protected:
  ~Poisoner() = default;
};

}  // namespace hapair::agent
