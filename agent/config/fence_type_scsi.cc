// Preempts the partner's reservations with hapair-reserve. complete_scsi_fencing() sets the program and its arguments.

#include "agent/config/fence_programs.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

class ScsiType final : public FenceType {
 public:
  [[nodiscard]] FenceTraits traits(const FenceDeviceConfig& /*device*/) const override {
    return {StatusMeaning::reservation, /*answers_before_off=*/false, /*describes_itself=*/false};
  }
  void read(ConfigObject& /*object*/, const Surroundings& /*around*/, FenceDeviceConfig& /*device*/) const override {}
  [[nodiscard]] std::string target(const FenceDeviceConfig& /*device*/) const override { return {}; }
  void prepare(const FenceDeviceConfig& /*device*/) const override {}
  [[nodiscard]] ProcessSpec call(const FenceDeviceConfig& device, std::string_view action) const override {
    return fence_agent_call(device, action);
  }
  [[nodiscard]] PowerState state_in(const ProcessResult& status) const override { return fence_agent_state(status); }
  [[nodiscard]] std::optional<FenceDeviceConfig> fallback(const FenceDeviceConfig& /*device*/) const override {
    return std::nullopt;
  }
};

}  // namespace

const FenceType& scsi_fence_type() {
  static const ScsiType type;
  return type;
}

}  // namespace hapair::agent
