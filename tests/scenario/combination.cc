#include "tests/scenario/combination.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "agent/config/agent_config.h"

namespace hapair::world {
namespace {

using nlohmann::json;
using Storage = Combination::Storage;
using Arbiter = Combination::Arbiter;

constexpr std::array kStorageNames{"plain", "reserved", "drbd"};
constexpr std::array kArbiterNames{"none", "mailbox", "corosync"};
constexpr std::array kActionNames{"off", "cycle", "reboot"};
constexpr std::array kWiringNames{"bmc", "two-outlets", "bmc-then-outlets", "poison-then-bmc", "bmc-then-disks"};

json devices_json(const Combination& combination) {
  json devices = json::array();
  if (!combination.devices) return devices;
  const Wiring wiring = *combination.devices;
  const auto add_switch = [&](const char* name, int level) {
    devices.push_back({{"name", name},
                       {"agent", "/bin/true"},
                       {"options", std::string_view(name) == "bmc" ? json::object() : json{{"plug", name}}},
                       {"level", level},
                       {"action", kActionNames.at(std::to_underlying(combination.action))}});
  };
  if (wiring == Wiring::poison_then_bmc) devices.push_back({{"name", "poison"}, {"type", "poison"}, {"level", 1}});
  if (wiring != Wiring::two_outlets) add_switch("bmc", 2);
  if (wiring == Wiring::two_outlets || wiring == Wiring::bmc_then_outlets) {
    add_switch("feed-1", 3);
    add_switch("feed-2", 3);
  }
  if (wiring == Wiring::bmc_then_disks) devices.push_back({{"name", "disks"}, {"type", "scsi"}, {"level", 3}});
  return devices;
}

json pool_json(const Combination& combination, std::size_t number) {
  const Storage storage = combination.storage.at(number);
  const std::string name = fmt::format("pool{}", number);
  json resources = json::array();
  if (storage == Storage::reserved)
    resources.push_back({{"name", "disks"}, {"type", "scsi:reservation"}, {"devices", {"/dev/" + name}}});
  if (storage == Storage::drbd) {
    resources.push_back({{"name", "drbd"},
                         {"type", "ocf:hapair:drbd"},
                         {"parameters", {{"resource", name}, {"minor", std::to_string(number)}}}});
  }
  resources.push_back({{"name", "service"}, {"type", fmt::format("systemd:{}.service", name)}});
  return {{"name", name}, {"home", (number == 0) != combination.homes_swapped ? "a" : "b"}, {"resources", resources}};
}

json config_json(const Combination& combination, NodeIndex node = 0) {
  json ccm{
      {"rails", {{{"name", "eth1"}, {"fabric", "iwarp"}, {"address", "10.0.0.1"}, {"partner_address", "10.0.0.2"}}}}};
  if (combination.network)
    ccm["networks"] = {{{"name", "lan"}, {"address", "10.0.1.1"}, {"partner_address", "10.0.1.2"}}};
  if (combination.watchdog) ccm["watchdog"] = {{"device", "/dev/watchdog0"}, {"timeout_ms", 5000}};
  if (combination.mailbox_disk) ccm["mailbox_disks"] = {{{"name", "mailbox"}, {"device", "/dev/mailbox"}}};
  json config{{"pair", "lab"},
              {"node", node == 0 ? "a" : "b"},
              {"partner", node == 0 ? "b" : "a"},
              {"ccm", ccm},
              {"lease", {{"stop_ms", 4000}}},
              {"arbiter", kArbiterNames.at(std::to_underlying(combination.arbiter))},
              {"pools", {pool_json(combination, 0), pool_json(combination, 1)}}};
  if (combination.devices) config["fencing"] = {{"devices", devices_json(combination)}};
  return config;
}

auto read_configuration(const json& file) {
  agent::AgentPlaces places;
  places.ocf_root = HAPAIR_OCF_ROOT;
  places.reserve_program = "/bin/true";
  return agent::read_agent_config({std::make_shared<const json>(file), ccm::ConfigProblems(std::string("drawn"))},
                                  places);
}

bool is_accepted(const Combination& combination) {
  static std::map<json, bool> known;
  const auto [entry, is_new] = known.try_emplace(config_json(combination));
  if (is_new) entry->second = read_configuration(entry->first).has_value();
  return entry->second;
}

}  // namespace

agent::AgentConfig configuration_of(const Combination& combination, NodeIndex node) {
  return read_configuration(config_json(combination, node)).value();
}

Combination draw_combination(std::mt19937_64& random) {
  const auto pick = [&random](std::size_t below) { return static_cast<std::size_t>(random() % below); };
  for (;;) {
    Combination drawn;
    // Most pairs have one kind of storage.
    drawn.storage[0] = static_cast<Storage>(pick(kStorageNames.size()));
    drawn.storage[1] = pick(2) == 0 ? drawn.storage[0] : static_cast<Storage>(pick(kStorageNames.size()));
    std::ranges::sort(drawn.storage, std::greater<>());
    drawn.homes_swapped = pick(2) == 0;
    drawn.arbiter = static_cast<Arbiter>(pick(kArbiterNames.size()));
    if (const std::size_t wiring = pick(kWiringNames.size() + 3); wiring > 0)
      drawn.devices = static_cast<Wiring>(std::min(wiring, kWiringNames.size()) - 1);
    drawn.action = static_cast<Combination::Action>(pick(kActionNames.size()));
    drawn.watchdog = pick(2) == 0;
    drawn.mailbox_disk = pick(3) == 0;
    drawn.network = pick(2) == 0;
    if (is_accepted(drawn)) return drawn;
  }
}

WorldOptions options_for(const Combination& combination) {
  WorldOptions options{.network = combination.network, .policy = scenario_policy()};
  options.leap = true;
  options.monitor_interval = seconds(10);
  options.replicated_pools = static_cast<std::size_t>(std::ranges::count(combination.storage, Storage::drbd));
  options.reserved_pools = {combination.storage[0] == Storage::reserved, combination.storage[1] == Storage::reserved};
  options.homes_swapped = combination.homes_swapped;
  options.watchdog = options.mailbox_has_watchdog = combination.watchdog;
  options.poison_reset = combination.watchdog ? ccm::PoisonReset::watchdog : ccm::PoisonReset::sysrq;
  options.mailbox_beats = combination.mailbox_disk;
  options.mailbox_disks = combination.mailbox_disk ? 1 : 0;
  if (combination.mailbox_disk) options.policy.beats_end = milliseconds(670);
  options.corosync = combination.arbiter == Arbiter::corosync;
  if (combination.arbiter != Arbiter::none)
    options.policy.lease_arbiter = options.corosync ? agent::LeaseArbiter::quorum : agent::LeaseArbiter::mailbox;
  options.policy.fences = combination.devices.has_value();
  options.room = {.wiring = combination.devices.value_or(Wiring::bmc),
                  .reboots = combination.action != Combination::Action::off,
                  .cycles = combination.action == Combination::Action::cycle};
  use_shipped_timings(options);
  return options;
}

std::vector<std::string> features_of(const Combination& combination) {
  std::vector<std::string> features{
      fmt::format("storage={}", kStorageNames.at(std::to_underlying(combination.storage[0]))),
      fmt::format("arbiter={}", kArbiterNames.at(std::to_underlying(combination.arbiter))),
      fmt::format("devices={}",
                  combination.devices ? kWiringNames.at(std::to_underlying(*combination.devices)) : "none"),
      fmt::format("action={}", kActionNames.at(std::to_underlying(combination.action)))};
  if (combination.storage[1] != combination.storage[0])
    features.push_back(fmt::format("storage={}", kStorageNames.at(std::to_underlying(combination.storage[1]))));
  if (combination.watchdog) features.emplace_back("watchdog");
  if (combination.mailbox_disk) features.emplace_back("mailbox-disk");
  if (combination.network) features.emplace_back("network");
  return features;
}

}  // namespace hapair::world
