#include "agent/config/fence_type.h"

#include "agent/config/config_hash.h"
#include "agent/core/model/fence_timing.h"

namespace hapair::agent {

const FenceType& read_fence_type(ccm::ConfigObject& object, FenceDeviceConfig& device) {
  device.kind = object.choice<FenceKind>("type", kFenceKindNames);
  return type_of(device);
}

const FenceType& type_of(const FenceDeviceConfig& device) {
  return kFenceTypes.at(static_cast<std::size_t>(device.kind))();
}

StatusMeaning proof_of(const FenceDeviceConfig& device) { return type_of(device).traits(device).proves; }

DevicePlan plan_of(const FenceDeviceConfig& device) {
  const FenceTraits traits = type_of(device).traits(device);
  return {.name = device.name,
          .level = device.level,
          .status = traits.proves,
          .answers_early = traits.answers_early,
          .reboots = device.action != FenceAction::off,
          .stays_off_if_found_off = device.action == FenceAction::cycle,
          .timeout = device.timeout,
          .delay = device.delay};
}

std::uint32_t target_digest(const FenceDeviceConfig& device) {
  const std::string target = type_of(device).target(device);
  return target.empty() ? 0 : names_digest({target}, kFenceTargetBits);
}

}  // namespace hapair::agent
