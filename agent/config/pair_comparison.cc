#include "agent/config/pair_comparison.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

#include "agent/config/fence_config.h"
#include "agent/config/pacemaker_config.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

std::string in_quotes(std::string_view text) { return text.empty() ? "nothing" : "\"" + std::string(text) + "\""; }
std::string at(std::string_view list, std::size_t index) { return fmt::format("{}[{}]", list, index); }
std::string_view text_of(ccm::FabricKind fabric) {
  switch (fabric) {
    case ccm::FabricKind::shm:
      return "shm";
    case ccm::FabricKind::iwarp:
      return "iwarp";
    case ccm::FabricKind::verbs:
      return "verbs";
  }
  return "unknown";
}

class Comparison {
 public:
  Comparison(const AgentConfig& one, const AgentConfig& other) : one_(&one), other_(&other) {}

  PairComparison run() {
    same("pair", one_->pair.pair.view(), other_->pair.pair.view());
    crosswise("node", "partner", one_->pair.partner.view(), other_->pair.node.view());
    crosswise("partner", "node", one_->pair.node.view(), other_->pair.partner.view());
    same("arbiter", agent::text_of(one_->arbiter), agent::text_of(other_->arbiter));
    rails();
    networks();
    clusters();
    pools();
    poison(*one_, *other_);
    poison(*other_, *one_);
    leases();
    fence_targets();
    return std::move(found_);
  }

 private:
  // `key` in the other file must equal `counterpart` in the first.
  bool crosswise(const std::string& key, const std::string& counterpart, std::string_view wanted,
                 std::string_view found) {
    if (wanted == found) return true;
    found_.problems.push_back(
        other_->source.remark(key, fmt::format("found {}; allowed: {}, to match {} in {}", in_quotes(found),
                                               in_quotes(wanted), counterpart, one_->source.place(counterpart))));
    return false;
  }
  bool same(const std::string& key, std::string_view wanted, std::string_view found) {
    return crosswise(key, key, wanted, found);
  }
  bool same_number(const std::string& key, std::int64_t wanted, std::int64_t found) {
    if (wanted == found) return true;
    found_.problems.push_back(other_->source.remark(
        key, fmt::format("found {}; allowed: {}, to match {}", found, wanted, one_->source.place(key))));
    return false;
  }
  bool same_count(const std::string& key, std::size_t wanted, std::size_t found) {
    if (wanted == found) return true;
    found_.problems.push_back(other_->source.remark(
        key, fmt::format("found {} entries; allowed: {}, to match {}", found, wanted, one_->source.place(key))));
    return false;
  }
  template <class Path>
  void addresses(const std::string& key, const Path& one, const Path& other) {
    crosswise(key + ".address", key + ".partner_address", ccm::without_zone(one.partner_address),
              ccm::without_zone(other.address));
    crosswise(key + ".partner_address", key + ".address", ccm::without_zone(one.address),
              ccm::without_zone(other.partner_address));
  }

  void rails() {
    const auto& [one, other] = std::pair(one_->pair.rails, other_->pair.rails);
    same_count("ccm.rails", one.size(), other.size());
    for (std::size_t i = 0; i < std::min(one.size(), other.size()); ++i) {
      const std::string key = at("ccm.rails", i);
      // If the names differ, further comparison is pointless.
      if (!same(key + ".name", one[i].name.view(), other[i].name.view())) continue;
      if (one[i].fabric == ccm::FabricKind::shm || other[i].fabric == ccm::FabricKind::shm) {
        if (same(key + ".fabric", text_of(one[i].fabric), text_of(other[i].fabric))) {
          same(key + ".dir", one[i].dir, other[i].dir);
        }
        continue;
      }
      // iwarp and verbs interoperate.
      addresses(key, one[i], other[i]);
      same_number(key + ".service_port", one[i].service_port, other[i].service_port);
    }
  }

  static std::size_t without_disks(const AgentConfig& config) {
    return static_cast<std::size_t>(
        std::ranges::count_if(config.pair.networks, [](const auto& each) { return each.device.empty(); }));
  }
  void networks() {
    const auto& [one, other] = std::pair(one_->pair.networks, other_->pair.networks);
    const std::size_t networks = without_disks(*one_);
    // Compare both counts before returning, so that both differences are reported.
    const bool of_networks = same_count("ccm.networks", networks, without_disks(*other_));
    const bool of_disks = same_count("ccm.mailbox_disks", one.size() - networks, other.size() - without_disks(*other_));
    if (!of_networks || !of_disks) return;
    for (std::size_t i = 0; i < one.size(); ++i) {
      const bool disk = i >= networks;
      const std::string key = disk ? at("ccm.mailbox_disks", i - networks) : at("ccm.networks", i);
      if (!same(key + ".name", one[i].name.view(), other[i].name.view())) continue;
      if (disk) {
        same(key + ".device", one[i].device, other[i].device);
      } else {
        addresses(key, one[i], other[i]);
        same_number(key + ".port", one[i].port, other[i].port);
      }
    }
  }

  void clusters() {
    if (one_->arbiter == ArbiterKind::pacemaker && other_->arbiter == ArbiterKind::pacemaker) {
      crosswise("pacemaker.node", "pacemaker.partner_node", name_in_cluster(*one_, one_->pair.partner),
                name_in_cluster(*other_, other_->pair.node));
      crosswise("pacemaker.partner_node", "pacemaker.node", name_in_cluster(*one_, one_->pair.node),
                name_in_cluster(*other_, other_->pair.partner));
    }
    const bool one_ring = one_->arbiter == ArbiterKind::corosync || (one_->corosync.fleet && other_->corosync.fleet);
    if (one_ring) same("corosync.group", one_->corosync.group, other_->corosync.group);
  }

  void pools() {
    if (!same_count("pools", one_->pools.size(), other_->pools.size())) return;
    for (std::size_t i = 0; i < one_->pools.size(); ++i) {
      const auto& [one, other] = std::pair(one_->pools[i], other_->pools[i]);
      const std::string key = at("pools", i);
      if (!same(key + ".name", one.name.view(), other.name.view())) continue;
      same(key + ".home", one.home.view(), other.home.view());
      if (!same_count(key + ".resources", one.resources.size(), other.resources.size())) continue;
      for (std::size_t r = 0; r < one.resources.size(); ++r) {
        resource(at(key + ".resources", r), one, other, one.resources[r], other.resources[r]);
      }
    }
  }
  void resource(const std::string& key, const PoolConfig& one_pool, const PoolConfig& other_pool,
                const ResourceConfig& one, const ResourceConfig& other) {
    if (!same(key + ".name", one.name, other.name) || !same(key + ".type", one.type, other.type)) return;
    parameters(key + ".parameters.", one.parameters, other.parameters);
    parameters(key + ".parameters.", other.parameters, one.parameters, true);
    if (same_count(key + ".devices", one.devices.size(), other.devices.size())) {
      for (std::size_t i = 0; i < one.devices.size(); ++i)
        same(at(key + ".devices", i), one.devices[i], other.devices[i]);
    }
    same(key + ".after", names_before(one_pool, one), names_before(other_pool, other));
  }
  // With `missing`, reports only the parameters of `wanted` that the other list lacks.
  void parameters(const std::string& key, const ParameterList& wanted, const ParameterList& found,
                  bool missing = false) {
    for (const auto& [name, value] : wanted) {
      const auto it = std::ranges::find(found, name, &ParameterList::value_type::first);
      if (missing && it != found.end()) continue;
      const std::string_view there = it == found.end() ? std::string_view() : std::string_view(it->second);
      if (missing) {
        same(key + name, "", value);
      } else {
        same(key + name, value, there);
      }
    }
  }
  static std::string names_before(const PoolConfig& pool, const ResourceConfig& resource) {
    std::vector<std::size_t> places = resource.after;
    std::ranges::sort(places);
    std::string names;
    for (const std::size_t place : places) append_item(names, pool.resources[place].name);
    return names;
  }

  // Checks the poison timeout against the partner's real bound_ms. A check of one file can only assume that value.
  void poison(const AgentConfig& giver, const AgentConfig& taker) {
    for (std::size_t i = 0; i < giver.fencing.devices.size(); ++i) {
      const FenceDeviceConfig& device = giver.fencing.devices[i];
      if (!is_poison(device) || device.timeout >= taker.pair.poison.bound) continue;
      found_.problems.push_back(giver.source.remark(
          "fencing.devices",
          fmt::format("the timeout_ms of {} ({:g}) is shorter than ccm.poison.bound_ms of {} ({:g}, {}): this node "
                      "would give up before the partner has had time to stop its pools",
                      device.name, ms_of(device.timeout), taker.pair.node.view(), ms_of(taker.pair.poison.bound),
                      taker.source.place("ccm.poison.bound_ms"))));
    }
  }

  // Different lease times are safe, because each node publishes its own and its partner waits for that long.
  void lease_time(const std::string& key, Duration one, Duration other) {
    if (one == other) return;
    found_.remarks.push_back(other_->source.remark(
        key, fmt::format(
                 "{:g} here and {:g} in {}; this is allowed, but the two nodes then take over after different delays",
                 ms_of(other), ms_of(one), one_->source.place(key))));
  }
  void leases() {
    if (one_->arbiter != other_->arbiter) return;
    if (one_->arbiter != ArbiterKind::mailbox && one_->arbiter != ArbiterKind::corosync) return;
    lease_time("lease.duration_ms", one_->lease.duration, other_->lease.duration);
    lease_time("lease.stop_ms", one_->lease.stop, other_->lease.stop);
    if (one_->pair.watchdog && other_->pair.watchdog) {
      lease_time("ccm.watchdog.timeout_ms", one_->pair.watchdog->timeout, other_->pair.watchdog->timeout);
    }
  }

  void fence_targets() {
    for (const FenceDeviceConfig& one : one_->fencing.devices) {
      const std::string target = type_of(one).target(one);
      for (const FenceDeviceConfig& other : other_->fencing.devices) {
        if (target.empty() || target != type_of(other).target(other)) continue;
        found_.problems.push_back(other_->source.remark(
            at("fencing.devices", other.position), fmt::format("both nodes fence {}, so one of them would power itself "
                                                               "off; each node needs its partner's BMC or outlet",
                                                               target)));
      }
    }
  }

  const AgentConfig* one_;
  const AgentConfig* other_;
  PairComparison found_;
};

}  // namespace

PairComparison compare(const AgentConfig& one, const AgentConfig& other) { return Comparison(one, other).run(); }

}  // namespace hapair::agent
