// The fence devices of the simulated server room, and the part of each hapaird that drives them. The rounds and the
// trust in the devices are the shipped logic.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/core/devices/fence_rounds.h"
#include "agent/core/model/engine_events.h"
#include "tests/scenario/checker.h"

namespace hapair::world {

// What the devices do in one round.
enum class FenceBehaviour : std::uint8_t {
  confirmed,
  failed,
  unknown,             // and the partner runs on
  unknown_but_done,    // the partner is off, and the answer was lost
  confirmed_but_lies,  // no fence device may do this: what then happens is only repaired, not prevented
  poison,              // the round has only a poison device
  disks,               // it takes the partner's disks, which are not modelled, and leaves its power on
};

enum class Wiring : std::uint8_t { bmc, two_outlets, bmc_then_outlets, poison_then_bmc, bmc_then_disks };

struct RoomOptions {
  Wiring wiring = Wiring::bmc;
  Duration power_drop{};  // a BMC accepts "off" at once and acts so much later, even if the caller is gone
  Duration firmware{};    // of every boot but the first
  bool reboots = false;   // the devices' action
  bool cycles = false;    // with `reboots`: a node that was found off stays off
  // Until the repair, that node's power devices control a stranger, and so have passed no test.
  std::array<bool, 2> miswired{};
  Duration query_time = std::chrono::milliseconds(20);
};

class FenceRoom {
 public:
  // What the room needs of the world.
  struct Host {
    // Runs `run` later, unless that node's hapaird has ended.
    std::function<void(NodeIndex, Duration, std::function<void()> run)> in_agent;
    std::function<void(Duration, std::function<void()> run)> in_world;
    std::function<Duration(Duration)> vary;
    std::function<void(NodeIndex, const agent::Event&)> step;
    std::function<void(NodeIndex)> take_in_heartbeats;
    std::function<void(NodeIndex, bool given)> poison;
    std::function<void(NodeIndex, bool switches)> on_fence;
    std::function<void(NodeIndex)> switch_on;
    std::function<void(NodeIndex)> switch_off;
  };

  // Without `reads_power`, a device always reads on before a power-off, and the nodes take no turns.
  FenceRoom(World& world, Host host, const RoomOptions& options, bool has_devices, bool reads_power,
            const std::array<Duration, 2>& delays);
  ~FenceRoom();
  FenceRoom(const FenceRoom&) = delete;
  FenceRoom& operator=(const FenceRoom&) = delete;

  // For the hapaird of `node`. start_agent() returns EnginePolicy::fence_acting.
  Duration start_agent(NodeIndex node);
  void on_partner_changed(NodeIndex node);
  void start_round(NodeIndex node, const agent::StartFence& how);
  void cancel_round(NodeIndex node, const agent::CancelFence& how);
  void abandon_round(NodeIndex node);
  void query_power(NodeIndex node);
  void restore_power(NodeIndex node);
  void on_poison(NodeIndex node, const agent::PoisonUpdate& news);

  // The last behaviour holds for all later rounds.
  void set_behaviours(NodeIndex asker, std::deque<FenceBehaviour> behaviours);
  void set_reachable(NodeIndex asker, bool reachable);
  // Its BMC stays dead until the next boot.
  void lose_mains(NodeIndex node) { servers_.at(node).mains = false; }
  // For a repair, the server runs on its second power supply.
  void switch_off_first_outlet(NodeIndex node);
  void on_boot(NodeIndex node);
  void repair();

  [[nodiscard]] bool reaches_devices(NodeIndex asker) const;
  // Every power switch of one level answers and works, or reads off.
  [[nodiscard]] bool switch_answers(NodeIndex asker) const;
  [[nodiscard]] bool reads_off(NodeIndex asker) const;
  [[nodiscard]] bool disks_answer(NodeIndex asker) const;
  [[nodiscard]] bool lied() const { return lied_; }

 private:
  struct Device;
  struct Driver;
  struct Server {
    bool mains = true;
    std::array<bool, 2> outlets{true, true};
    bool first_outlet_in_repair = false;
    std::deque<FenceBehaviour> behaviours{FenceBehaviour::confirmed};  // of the rounds that it runs
    bool reaches_devices = true;
    bool miswired = false;
    bool stranger_is_on = true;
  };

  void carry_out(NodeIndex node);
  void run_call(NodeIndex node, const agent::RunCall& call);
  void about_to_switch(NodeIndex node);
  agent::CallResult status_in_round(NodeIndex node, const Device& device);
  agent::CallResult switch_off(NodeIndex node, const Device& device);
  agent::CallResult switch_on(NodeIndex node, const Device& device);
  void cut(NodeIndex victim, std::optional<std::size_t> outlet);
  void query(NodeIndex node, std::function<void()> then);
  void take_reading(NodeIndex node, Device& device, agent::PowerState state);
  void review(NodeIndex node);
  [[nodiscard]] bool takes_disks(const Device& device) const;
  [[nodiscard]] bool answers(NodeIndex asker, const Device& device) const;
  [[nodiscard]] agent::PowerState truth(NodeIndex asker, const Device& device) const;
  [[nodiscard]] agent::Presence presence(NodeIndex node) const;

  World& world_;
  Host host_;
  RoomOptions options_;
  bool has_devices_;
  bool reads_power_;
  std::array<Duration, 2> delays_;
  std::array<Server, 2> servers_;
  std::array<std::unique_ptr<Driver>, 2> drivers_;
  bool lied_ = false;
};

}  // namespace hapair::world
