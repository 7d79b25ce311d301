// The driver of each type of fence device: its configuration, its calls, and what its answers prove. No member has a
// default, so a new type must define them all.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/base/os/process.h"
#include "agent/config/agent_config.h"
#include "agent/core/devices/device_plan.h"
#include "ccm/config/document.h"

namespace hapair::agent {

struct FenceTraits {
  FenceTraits(StatusMeaning proves_that, bool answers_before_off, bool describes_itself)
      : proves(proves_that), answers_early(answers_before_off), has_metadata(describes_itself) {}

  StatusMeaning proves;  // the agent's metadata may override this
  bool answers_early;    // see DevicePlan
  bool has_metadata;
};

class FenceType {
 public:
  struct Surroundings {
    const ccm::PairConfig& pair;
    const AgentPlaces& places;
  };

  [[nodiscard]] virtual FenceTraits traits(const FenceDeviceConfig& device) const = 0;
  // Reads the keys of this type, and may set its own default timeout.
  virtual void read(ccm::ConfigObject& object, const Surroundings& around, FenceDeviceConfig& device) const = 0;
  // The address and outlet that the device switches. Empty if the options do not identify exactly one.
  [[nodiscard]] virtual std::string target(const FenceDeviceConfig& device) const = 0;
  // Called once, before the first call of the device.
  virtual void prepare(const FenceDeviceConfig& device) const = 0;
  // `action` is "status", "off", "on" or "metadata", or for IPMI "identity". No password is on the command line.
  [[nodiscard]] virtual ProcessSpec call(const FenceDeviceConfig& device, std::string_view action) const = 0;
  // Reads the power state from the result of a status call that exited.
  [[nodiscard]] virtual PowerState state_in(const ProcessResult& status) const = 0;
  // Other options to try if the device has never answered in time.
  [[nodiscard]] virtual std::optional<FenceDeviceConfig> fallback(const FenceDeviceConfig& device) const = 0;

 protected:
  ~FenceType() = default;
};

// Reads the key "type" into `device`.
const FenceType& read_fence_type(ccm::ConfigObject& object, FenceDeviceConfig& device);
const FenceType& type_of(const FenceDeviceConfig& device);

StatusMeaning proof_of(const FenceDeviceConfig& device);
DevicePlan plan_of(const FenceDeviceConfig& device);
inline bool is_poison(const FenceDeviceConfig& device) { return proof_of(device) == StatusMeaning::none; }
inline bool preempts_disks(const FenceDeviceConfig& device) { return proof_of(device) == StatusMeaning::reservation; }
// True if the device stops the node itself, and not only its access to the disks or the network.
inline bool switches_power(const FenceDeviceConfig& device) { return ends_node(proof_of(device)); }
// A hash of FenceType::target(), by which the nodes compare their fence targets. 0 if the target is empty.
std::uint32_t target_digest(const FenceDeviceConfig& device);

}  // namespace hapair::agent
