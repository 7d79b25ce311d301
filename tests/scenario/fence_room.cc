#include "tests/scenario/fence_room.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "ccm/base/overloaded.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

using agent::CallResult;
using agent::DeviceAction;
using agent::PowerState;
using agent::StatusMeaning;

constexpr Duration kSwitchTime = milliseconds(200);
constexpr Duration kDeviceTimeout = seconds(10);
constexpr Duration kPoisonTimeout = seconds(12);  // longer than the partner's ccmd gives its pools
constexpr Duration kOffTime = seconds(5);

CallResult exited(int code, const std::string& objection = {}) {
  return {.exit_code = code, .objection = objection, .failure = objection};
}

CallResult reads(PowerState state) {
  if (state == PowerState::unknown) return exited(1, "the device does not answer");
  return {.exit_code = state == PowerState::on ? 0 : 2, .state = state};
}

}  // namespace

struct FenceRoom::Device {
  agent::DeviceState state;
  std::optional<std::size_t> outlet{};
};

// One hapaird's part. Trust and measurements are handed on to the next.
struct FenceRoom::Driver {
  std::deque<Device> wired;
  std::optional<Device> scripted;  // for a round by poison or by disks
  agent::DeviceStates monitored;
  agent::DeviceStates in_round;
  agent::FenceRounds rounds{in_round, kOffTime};
  FenceBehaviour behaviour = FenceBehaviour::confirmed;  // of the current round
  bool behaviour_used = false;
  bool switched = false;  // the current device was told "off"
  bool at_disks = false;
  std::uint64_t call = 0;  // a result counts only for the newest
  std::optional<Instant> wakeup;
  std::optional<Instant> review_at;
  std::optional<Duration> announced_turn;
  bool carrying_out = false;
  bool broken = false;
  int proven_level = 0;

  Device& device(std::size_t index) { return scripted ? *scripted : wired.at(index); }
};

FenceRoom::FenceRoom(World& world, Host host, const RoomOptions& options, bool has_devices, bool reads_power,
                     const std::array<Duration, 2>& delays)
    : world_(world),
      host_(std::move(host)),
      options_(options),
      has_devices_(has_devices),
      reads_power_(reads_power),
      delays_(delays) {
  for (NodeIndex node = 0; node < servers_.size(); ++node) servers_.at(node).miswired = options.miswired.at(node);
}

FenceRoom::~FenceRoom() = default;

Duration FenceRoom::start_agent(NodeIndex node) {
  const std::unique_ptr<Driver> earlier = std::exchange(drivers_.at(node), std::make_unique<Driver>());
  Driver& driver = *drivers_.at(node);
  std::vector<agent::DevicePlan> unmeasured;
  const auto add = [&](const char* name, int level, StatusMeaning status, std::optional<std::size_t> outlet) {
    const bool poison = status == StatusMeaning::none;
    agent::DevicePlan plan = unmeasured.emplace_back(agent::DevicePlan{
        .name = name,
        .level = level,
        .status = status,
        .answers_early = status != StatusMeaning::reservation && !outlet && options_.power_drop > Duration{},
        .reboots = options_.reboots && status == StatusMeaning::power,
        .stays_off_if_found_off = options_.cycles,
        .timeout = poison ? kPoisonTimeout : kDeviceTimeout,
        .delay = driver.wired.empty() ? delays_.at(node) : Duration{}});
    const agent::DeviceState* stored = earlier ? &earlier->wired.at(driver.wired.size()).state : nullptr;
    if (stored != nullptr) plan.measured_off = stored->plan().measured_off;
    const agent::DeviceTrust trust(stored != nullptr ? stored->trust().trust() : agent::Trust::unverified,
                                   world_.options().policy.beats_end);
    driver.monitored.push_back(&driver.wired.emplace_back(Device{{plan, trust}, outlet}).state);
    driver.monitored.back()->set_lacks_test(status == StatusMeaning::power && servers_.at(node).miswired);
  };
  if (options_.wiring == Wiring::poison_then_bmc) add("poison", 1, StatusMeaning::none, {});
  if (options_.wiring != Wiring::two_outlets) add("ipmi", 2, StatusMeaning::power, {});
  if (options_.wiring == Wiring::two_outlets || options_.wiring == Wiring::bmc_then_outlets) {
    add("feed-1", 3, StatusMeaning::power, 0);
    add("feed-2", 3, StatusMeaning::power, 1);
  }
  if (options_.wiring == Wiring::bmc_then_disks) add("disks", 3, StatusMeaning::reservation, {});
  if (has_devices_) driver.in_round = driver.monitored;
  return reads_power_ && has_devices_ ? agent::split_times(unmeasured).acting : Duration{};
}

// ---- rounds ----

void FenceRoom::start_round(NodeIndex node, const agent::StartFence& how) {
  Driver& driver = *drivers_.at(node);
  driver.behaviour = servers_.at(node).behaviours.front();
  driver.behaviour_used = driver.switched = false;
  if (has_devices_ && driver.rounds.at_rest()) {
    driver.scripted.reset();
    const bool poison = driver.behaviour == FenceBehaviour::poison;
    if (poison || driver.behaviour == FenceBehaviour::disks) {
      const agent::DevicePlan plan{.name = poison ? "poison" : "scsi",
                                   .status = poison ? StatusMeaning::none : StatusMeaning::access,
                                   .timeout = poison ? kPoisonTimeout : kDeviceTimeout,
                                   .delay = delays_.at(node)};
      driver.scripted.emplace(Device{{plan, agent::DeviceTrust(agent::Trust::unverified, {})}});
    }
    driver.in_round = driver.scripted ? agent::DeviceStates{&driver.scripted->state} : driver.monitored;
  }
  driver.rounds.begin(world_.now(), world_.name(1 - node), how);
  carry_out(node);
}

void FenceRoom::cancel_round(NodeIndex node, const agent::CancelFence& how) {
  drivers_.at(node)->rounds.cancel(world_.now(), how.withdraw_poison);
  carry_out(node);
}

void FenceRoom::abandon_round(NodeIndex node) {
  drivers_.at(node)->rounds.abandon(world_.now());
  carry_out(node);
}

void FenceRoom::restore_power(NodeIndex node) {
  drivers_.at(node)->rounds.restore(world_.now(), drivers_.at(node)->proven_level);
  carry_out(node);
}

void FenceRoom::on_poison(NodeIndex node, const agent::PoisonUpdate& news) {
  drivers_.at(node)->rounds.on_poison(world_.now(), news);
  carry_out(node);
}

void FenceRoom::carry_out(NodeIndex node) {
  Driver& driver = *drivers_.at(node);
  if (std::exchange(driver.carrying_out, true)) return;
  while (const std::optional<agent::FenceOutput> output = driver.rounds.take()) {
    std::visit(Overloaded{
                   [&](const agent::RunCall& call) { run_call(node, call); },
                   [&](const agent::EndCall&) { ++driver.call; },
                   [&](const agent::EndQuery& query) {
                     driver.switched = false;
                     driver.at_disks = takes_disks(driver.device(query.device));
                   },
                   [](const agent::DevicesReleased&) {},
                   [&](const agent::AboutToSwitch&) { about_to_switch(node); },
                   [&](const agent::GivePoison&) { host_.poison(node, true); },
                   [&](const agent::WithdrawPoison&) { host_.poison(node, false); },
                   [&](const agent::FenceStep& step) { host_.step(node, agent::FenceProgress{sentence_of(step)}); },
                   [&](const agent::FenceReport& report) {
                     host_.take_in_heartbeats(node);
                     host_.step(node, agent::FenceDone{report});
                     on_partner_changed(node);
                   },
               },
               *output);
  }
  driver.carrying_out = false;
  const std::optional<Instant> due = driver.rounds.next_wakeup();
  if (!due || std::exchange(driver.wakeup, due) == due) return;
  host_.in_agent(node, std::max(*due - world_.now(), Duration{}), [this, node, &driver, due] {
    if (driver.wakeup != due) return;
    driver.wakeup.reset();
    driver.rounds.tick(world_.now());
    carry_out(node);
  });
}

void FenceRoom::about_to_switch(NodeIndex node) {
  Driver& driver = *drivers_.at(node);
  host_.take_in_heartbeats(node);
  if (!driver.rounds.proceed(world_.now())) return;
  std::deque<FenceBehaviour>& behaviours = servers_.at(node).behaviours;
  if (!std::exchange(driver.behaviour_used, true) && behaviours.size() > 1) behaviours.pop_front();
  host_.on_fence(node, !driver.at_disks);
}

void FenceRoom::run_call(NodeIndex node, const agent::RunCall& call) {
  Driver& driver = *drivers_.at(node);
  Device& device = driver.device(call.device);
  const bool status = call.action == DeviceAction::status;
  if (status) device.state.begin_reading(world_.now(), presence(node));
  const bool quick = status || device.state.plan().answers_early;
  Duration time = status && !reads_power_ ? Duration{} : host_.vary(quick ? options_.query_time : kSwitchTime);
  if (!answers(node, device)) time = call.timeout;
  if (call.action == DeviceAction::off && takes_disks(device)) world_.reserved_disks().register_key(node);
  // A real device completes a power-off even if its caller has gone.
  if (call.action == DeviceAction::off && reads_power_ && !takes_disks(device) && answers(node, device) &&
      driver.behaviour == FenceBehaviour::confirmed && !servers_.at(node).miswired) {
    host_.in_world(device.state.plan().answers_early ? options_.power_drop : time,
                   [this, node, outlet = device.outlet, losses = world_.power_losses(1 - node)] {
                     // A BMC is done with the command once the power has dropped, for whatever reason.
                     if (outlet || world_.power_losses(1 - node) == losses) cut(1 - node, outlet);
                   });
  }
  host_.in_agent(node, time, [this, node, &driver, &device, action = call.action, number = ++driver.call] {
    if (driver.call != number) return;
    const CallResult result = action == DeviceAction::status ? status_in_round(node, device)
                              : action == DeviceAction::off  ? switch_off(node, device)
                                                             : switch_on(node, device);
    const bool scripted = driver.behaviour != FenceBehaviour::confirmed;
    if (action == DeviceAction::status && !scripted) take_reading(node, device, result.state);
    if (driver.call != number) return;
    driver.rounds.on_call_done(world_.now(), result);
    carry_out(node);
  });
}

CallResult FenceRoom::status_in_round(NodeIndex node, const Device& device) {
  const Driver& driver = *drivers_.at(node);
  if (driver.behaviour == FenceBehaviour::confirmed && reads_power_) return reads(truth(node, device));
  const bool claims_off =
      driver.switched && driver.behaviour != FenceBehaviour::failed && driver.behaviour != FenceBehaviour::unknown;
  return reads(claims_off ? PowerState::off : PowerState::on);
}

CallResult FenceRoom::switch_off(NodeIndex node, const Device& device) {
  Driver& driver = *drivers_.at(node);
  driver.switched = true;
  if (takes_disks(device))
    return world_.reserved_disks().fence(node) ? exited(0) : exited(1, "the disks were not taken");
  CallResult silence{.objection = "no answer from the device"};
  if (!answers(node, device)) return silence;
  if (servers_.at(node).miswired) {
    servers_.at(node).stranger_is_on = false;
    return exited(0);
  }
  switch (driver.behaviour) {
    case FenceBehaviour::confirmed:
      if (!reads_power_) cut(1 - node, device.outlet);
      break;
    case FenceBehaviour::failed:
      return exited(1, "the device refused");
    case FenceBehaviour::unknown_but_done:
      cut(1 - node, device.outlet);
      return silence;
    case FenceBehaviour::unknown:
      return silence;
    case FenceBehaviour::confirmed_but_lies:
    case FenceBehaviour::disks:
    case FenceBehaviour::poison:
      lied_ = true;
      break;
  }
  return exited(0);
}

CallResult FenceRoom::switch_on(NodeIndex node, const Device& device) {
  if (!answers(node, device)) return exited(1, "the device does not answer");
  Server& server = servers_.at(1 - node);
  if (device.outlet) server.outlets.at(*device.outlet) = true;
  if (server.mains) host_.switch_on(1 - node);
  return exited(0);
}

void FenceRoom::cut(NodeIndex victim, std::optional<std::size_t> outlet) {
  std::array<bool, 2>& outlets = servers_.at(victim).outlets;
  if (outlet) outlets.at(*outlet) = false;
  if (!outlet || !(outlets[0] || outlets[1])) host_.switch_off(victim);
}

// ---- queries ----

// The devices sample the power in the middle of the query.
void FenceRoom::query(NodeIndex node, std::function<void()> then) {
  Driver& driver = *drivers_.at(node);
  std::vector<Device*> asked;
  for (Device& device : driver.wired) {
    if (device.state.reserved() || !has_status(device.state.plan().status)) continue;
    device.state.begin_reading(world_.now(), presence(node));
    asked.push_back(&device);
  }
  const Duration way = host_.vary(options_.query_time / 2);
  host_.in_agent(node, way, [=, this] {
    const bool works = servers_.at(node).behaviours.front() == FenceBehaviour::confirmed;
    std::vector<PowerState> states;
    states.reserve(asked.size());
    for (const Device* device : asked) states.push_back(works ? truth(node, *device) : PowerState::unknown);
    host_.in_agent(node, way, [=, this] {
      host_.take_in_heartbeats(node);
      for (std::size_t i = 0; i < asked.size(); ++i) {
        if (!asked[i]->state.reserved()) take_reading(node, *asked[i], states[i]);
      }
      then();
    });
  });
}

void FenceRoom::query_power(NodeIndex node) {
  query(node, [this, node, asked = world_.now()] {
    Driver& driver = *drivers_.at(node);
    const agent::DeviceState* proof = agent::proof_of_power_off(driver.monitored, asked);
    if (proof != nullptr) driver.proven_level = proof->plan().level;
    host_.step(node, agent::PowerQueried{.off = proof != nullptr,
                                         .device = proof != nullptr ? proof->plan().name : "",
                                         .took = world_.now() - asked});
  });
}

void FenceRoom::take_reading(NodeIndex node, Device& device, PowerState state) {
  if (!reads_power_) return;
  if (device.state.take_reading(world_.now(), state, presence(node), {})) host_.step(node, agent::FenceDeviceBack{});
  review(node);
}

// In place of the periodic queries, which would keep the simulator from leaping.
void FenceRoom::on_partner_changed(NodeIndex node) {
  if (!reads_power_ || world_.engine(node) == nullptr) return;
  host_.in_agent(node, Duration{}, [this, node] {
    review(node);
    if (!presence(node).alive) return;
    query(node, [] {});
    drivers_.at(node)->rounds.undo_incomplete_levels(world_.now());
    carry_out(node);
  });
}

void FenceRoom::review(NodeIndex node) {
  Driver& driver = *drivers_.at(node);
  const agent::Presence partner = presence(node);
  agent::review_trust(driver.monitored, world_.now(), partner);
  std::map<int, bool> level_broken;
  for (const agent::DeviceState* state : driver.monitored) {
    level_broken[state->plan().level] |= state->untrusted() || state->unconfirmed() ||
                                         !has_status(state->plan().status) ||
                                         (state->reading() && state->reading()->state == PowerState::unknown);
    const std::optional<Instant> at = state->trust().review_at();
    if (partner.alive && at && std::exchange(driver.review_at, at) != at)
      host_.in_agent(node, std::max(*at - world_.now(), Duration{}), [this, node] { review(node); });
  }
  if (!has_devices_) return;
  const bool broken = std::ranges::all_of(level_broken, [](const auto& level) { return level.second; });
  constexpr std::uint16_t kBroken = agent::NodeFaults::kCannotFence | agent::NodeFaults::kFenceDevice;
  if (std::exchange(driver.broken, broken) != broken)
    host_.step(node, agent::FaultsSeen{{.node = broken ? kBroken : std::uint16_t{}}});
  const Duration acting = agent::split_times(driver.monitored).acting;
  if (driver.announced_turn == acting || (driver.announced_turn && !agent::reads_status(partner))) return;
  driver.announced_turn = acting;
  host_.step(node, agent::FenceTurnMeasured{acting});
}

agent::Presence FenceRoom::presence(NodeIndex node) const {
  return agent::presence_of(world_.engine(node)->assessment(), world_.watch(node)->sighting());
}

// ---- the hardware ----

bool FenceRoom::takes_disks(const Device& device) const {
  return options_.wiring == Wiring::bmc_then_disks && device.state.plan().status == StatusMeaning::reservation;
}

bool FenceRoom::answers(NodeIndex asker, const Device& device) const {
  if (takes_disks(device)) return world_.reserved_disks().reached(asker);
  const Server& server = servers_.at(1 - asker);
  const bool fed = server.mains && (server.outlets[0] || server.outlets[1]);
  return servers_.at(asker).reaches_devices && (device.outlet || fed);
}

PowerState FenceRoom::truth(NodeIndex asker, const Device& device) const {
  if (!answers(asker, device)) return PowerState::unknown;
  if (takes_disks(device)) return world_.reserved_disks().holds_all(asker) ? PowerState::off : PowerState::on;
  if (servers_.at(asker).miswired) return servers_.at(asker).stranger_is_on ? PowerState::on : PowerState::off;
  const bool on = device.outlet ? servers_.at(1 - asker).outlets.at(*device.outlet) : world_.powered(1 - asker);
  return on ? PowerState::on : PowerState::off;
}

void FenceRoom::set_behaviours(NodeIndex asker, std::deque<FenceBehaviour> behaviours) {
  servers_.at(asker).behaviours = std::move(behaviours);
  if (servers_.at(asker).behaviours.front() == FenceBehaviour::confirmed) on_partner_changed(asker);
}

void FenceRoom::set_reachable(NodeIndex asker, bool reachable) {
  servers_.at(asker).reaches_devices = reachable;
  on_partner_changed(asker);
}

void FenceRoom::switch_off_first_outlet(NodeIndex node) {
  servers_.at(node).first_outlet_in_repair = true;
  cut(node, 0);
  on_partner_changed(1 - node);
}

void FenceRoom::on_boot(NodeIndex node) {
  Server& server = servers_.at(node);
  server.mains = true;
  server.outlets = {!server.first_outlet_in_repair, true};
}

void FenceRoom::repair() {
  for (NodeIndex node = 0; node < servers_.size(); ++node) {
    const Server before = std::exchange(servers_.at(node), {});
    if (!world_.powered(node)) servers_.at(node).outlets = before.outlets;
    for (std::size_t i = 0; drivers_.at(node) && i < drivers_.at(node)->monitored.size(); ++i)
      drivers_.at(node)->monitored[i]->set_lacks_test(false);
    if (before.miswired && world_.engine(node) != nullptr)
      host_.in_agent(node, Duration{}, [this, node] { host_.step(node, agent::FenceDeviceBack{}); });
    on_partner_changed(node);
  }
}

bool FenceRoom::reaches_devices(NodeIndex asker) const {
  const auto works = [](FenceBehaviour behaviour) { return behaviour == FenceBehaviour::confirmed; };
  return has_devices_ && servers_.at(asker).reaches_devices && !servers_.at(asker).miswired &&
         std::ranges::all_of(servers_.at(asker).behaviours, works);
}

bool FenceRoom::switch_answers(NodeIndex asker) const {
  const Server& partner = servers_.at(1 - asker);
  const bool has_outlets = options_.wiring == Wiring::two_outlets || options_.wiring == Wiring::bmc_then_outlets;
  const bool bmc_is_fed = partner.mains && (partner.outlets[0] || partner.outlets[1]);
  if (!reaches_devices(asker)) return false;
  return !reads_power_ || (has_outlets && !partner.first_outlet_in_repair) ||
         (options_.wiring != Wiring::two_outlets && bmc_is_fed);
}

bool FenceRoom::reads_off(NodeIndex asker) const {
  const Server& partner = servers_.at(1 - asker);
  const bool fed = partner.outlets[0] || partner.outlets[1];
  if (!fed) return options_.wiring == Wiring::two_outlets || options_.wiring == Wiring::bmc_then_outlets;
  return options_.wiring != Wiring::two_outlets && partner.mains && !world_.powered(1 - asker);
}

bool FenceRoom::disks_answer(NodeIndex asker) const {
  const auto works = [](FenceBehaviour behaviour) { return behaviour == FenceBehaviour::confirmed; };
  return has_devices_ && options_.wiring == Wiring::bmc_then_disks && world_.reserved_disks().reached(asker) &&
         std::ranges::all_of(servers_.at(asker).behaviours, works);
}

}  // namespace hapair::world
