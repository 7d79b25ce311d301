// An agent of the fence-agents package, or a program of the same form.
#include <algorithm>
#include <array>

#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"
#include "agent/types/config_words.h"
#include "agent/types/type_name.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

std::string fence_program(ConfigObject& device, const AgentPlaces& places) {
  std::string given = device.text("agent", std::nullopt);
  if (given.empty()) return given;
  if (given.contains('/')) {
    if (given.front() != '/') {
      device.problems().add(device.path("agent"), in_quotes(given), "a bare name or an absolute path");
      return given;
    }
    const std::string why = why_not_runnable(given);
    if (!why.empty()) device.problems().add(device.path("agent"), in_quotes(given) + ", which " + why, "a fence agent");
    return given;
  }
  for (const std::string& folder : places.fence_path) {
    std::string program = folder + '/';
    program += given;
    if (why_not_runnable(program).empty()) return program;
  }
  device.problems().add(device.path("agent"),
                        in_quotes(given) + ", which is not an executable file in " + joined(places.fence_path, ":"),
                        "an installed fence agent (Debian: package fence-agents), or its absolute path");
  return given;
}

class AgentType final : public FenceType {
 public:
  [[nodiscard]] FenceTraits traits(const FenceDeviceConfig& device) const override {
    const std::string_view program = device.program;
    return {proof_of_agent(program.substr(program.rfind('/') + 1)), /*answers_before_off=*/false,
            /*describes_itself=*/true};
  }
  void read(ConfigObject& object, const Surroundings& around, FenceDeviceConfig& device) const override {
    device.program = fence_program(object, around.places);
    read_switch_options(object, around.pair, device);
  }
  [[nodiscard]] std::string target(const FenceDeviceConfig& device) const override {
    // The target is known only for a BMC or an explicit outlet. Other agents may choose the outlet by the node's name.
    const bool exact = is_bmc_agent(device) || fence_option(device, "plug") || fence_option(device, "port");
    return exact && switches_power(device) ? address_and_outlet(device) : "";
  }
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

const FenceType& agent_fence_type() {
  static const AgentType type;
  return type;
}

}  // namespace hapair::agent
