// The poison fence device sends an order to the partner's ccmd. It runs no program and reports no power state.

#include "agent/config/fence_programs.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

class PoisonType final : public FenceType {
 public:
  [[nodiscard]] FenceTraits traits(const FenceDeviceConfig& /*device*/) const override {
    return {StatusMeaning::none, /*answers_before_off=*/false, /*describes_itself=*/false};
  }
  void read(ConfigObject& /*object*/, const Surroundings& /*around*/, FenceDeviceConfig& /*device*/) const override {}
  [[nodiscard]] std::string target(const FenceDeviceConfig& /*device*/) const override { return {}; }
  void prepare(const FenceDeviceConfig& /*device*/) const override {}
  [[nodiscard]] ProcessSpec call(const FenceDeviceConfig& /*device*/, std::string_view /*action*/) const override {
    HAPAIR_CHECK(false, "poison has no program");
    return {};
  }
  [[nodiscard]] PowerState state_in(const ProcessResult& /*status*/) const override { return PowerState::unknown; }
  [[nodiscard]] std::optional<FenceDeviceConfig> fallback(const FenceDeviceConfig& /*device*/) const override {
    return std::nullopt;
  }
};

}  // namespace

const FenceType& poison_fence_type() {
  static const PoisonType type;
  return type;
}

}  // namespace hapair::agent
