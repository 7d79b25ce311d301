// The one definition of a pool that is moving, by the name of its state in a status.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {

inline constexpr std::array kArrivingStates{PoolState::requesting, PoolState::claiming, PoolState::fencing,
                                            PoolState::acquiring, PoolState::starting};

// The pool is on its way to the node that has this state.
inline bool is_arriving(std::string_view state) {
  return std::ranges::any_of(kArrivingStates, [state](PoolState each) { return state == each; });
}

// The pool is on its way to or from the node that has this state.
inline bool is_moving(std::string_view state) {
  return is_arriving(state) || state == PoolState::stopping || state == PoolState::releasing;
}

}  // namespace hapair::agent
