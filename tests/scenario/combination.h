// The features of a pair, each drawn independently of the others.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "tests/scenario/world.h"

namespace hapair::world {

struct Combination {
  enum class Storage : std::uint8_t { plain, reserved, drbd };
  enum class Arbiter : std::uint8_t { none, mailbox, corosync };
  enum class Action : std::uint8_t { off, cycle, reboot };

  std::array<Storage, 2> storage{};  // a replicated pool comes first
  bool homes_swapped = false;
  Arbiter arbiter = Arbiter::none;
  std::optional<Wiring> devices;
  Action action = Action::off;
  bool watchdog = false;
  bool mailbox_disk = false;
  bool network = false;
};

// Draws until hapair's own reader accepts the configuration.
Combination draw_combination(std::mt19937_64& random);
// The file of that node.
agent::AgentConfig configuration_of(const Combination& combination, NodeIndex node);
WorldOptions options_for(const Combination& combination);
// Such as "arbiter=mailbox".
std::vector<std::string> features_of(const Combination& combination);

}  // namespace hapair::world
