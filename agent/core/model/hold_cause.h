// The names of the causes of a hold, and the reasons that hapair's own commands show for them.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "agent/core/model/inhibition.h"

namespace hapair::agent {

struct HoldCauseText {
  HoldCause cause;
  std::string_view name;    // in the control protocol and in JSON
  std::string_view reason;  // in files from before 0.5.0 it implies the cause, so it must not change
};
inline constexpr std::array<HoldCauseText, 5> kHoldCauses{{
    {HoldCause::operator_, "operator", ""},
    {HoldCause::pair_stop, "pair-stop", "the pair is stopped until a node boots"},
    {HoldCause::outdated_file, "outdated-file", "its configuration is outdated"},
    {HoldCause::outdated_in_standby, "outdated-in-standby", "its configuration is outdated, and it was in standby"},
    {HoldCause::apply, "apply", "hapair apply is changing the links; if it has ended, run it again"},
}};

constexpr const HoldCauseText& texts_of(HoldCause cause) { return kHoldCauses.at(std::to_underlying(cause) - 1U); }

// Without a `name`, the exact reason tells the cause.
constexpr HoldCause hold_cause(std::string_view name, std::string_view reason) {
  for (const HoldCauseText& each : kHoldCauses) {
    if (name.empty() ? reason == each.reason : name == each.name) return each.cause;
  }
  return HoldCause::operator_;
}

// For a stored byte, which is 0 in a file of an earlier release.
constexpr HoldCause stored_hold_cause(std::uint8_t number, std::string_view reason) {
  return number == 0 || number > kHoldCauses.size() ? hold_cause({}, reason) : HoldCause{number};
}

// These take any message of the control protocol that has a cause and a reason.
template <class Message>
HoldCause cause_of(const Message& message) {
  return hold_cause(message.cause(), message.reason());
}
template <class Message>
void set_cause(Message& message, HoldCause cause) {
  message.set_cause(std::string(texts_of(cause).name));
  if (cause != HoldCause::operator_) message.set_reason(std::string(texts_of(cause).reason));
}

constexpr bool marks_outdated_file(HoldCause cause) {
  return cause == HoldCause::outdated_file || cause == HoldCause::outdated_in_standby;
}

}  // namespace hapair::agent
