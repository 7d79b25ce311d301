// A pool's state as its clients see it.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace hapair::agent {

enum class ServiceState : std::uint8_t {
  serving,
  recovering,  // a resource is being restarted
  moving,
  stopped,  // by an operator
  failed,   // it could not be stopped
  not_served,
  unknown,  // it may run on a partner that does not report
};

constexpr std::string_view text_of(ServiceState state) {
  constexpr std::array kNames{"serving", "recovering", "moving", "stopped", "failed", "not-served", "unknown"};
  return kNames.at(std::to_underlying(state));
}

}  // namespace hapair::agent
