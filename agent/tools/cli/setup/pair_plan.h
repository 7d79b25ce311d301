// The input of `hapair init`, and the two configurations that it produces. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/types/setup/plan_text.h"
#include "agent/types/setup/recipe.h"

namespace hapair::cli {

struct PlannedEarlyBoot {
  std::string json{};     // empty: none
  std::string why_not{};  // may be empty
};

// A link between the nodes. Links with an RDMA device become rails; if there are none, links without the default route
// do, or else the first link. The others become heartbeat networks.
struct PlannedLink {
  std::string name;
  std::string address;  // of this node
  std::string partner_address;
  bool rdma = false;
  bool default_route = false;
  PlannedEarlyBoot early_boot{};
  std::optional<PlannedEarlyBoot> partner_early_boot{};  // if the partner was surveyed
  bool heartbeats_only = false;
};

struct PlannedFence {
  std::string agent;
  std::vector<std::pair<std::string, std::string>> options;
};

std::string options_json(const PlannedFence& fence);

struct PairPlan {
  std::string pair;
  std::string node;  // the node on which init runs
  std::string partner;
  std::string key_file;
  std::vector<PlannedLink> links;
  bool uses_verbs = false;  // on the links that have RDMA devices
  std::vector<std::string> mailboxes;
  std::optional<PlannedFence> against_partner;  // both nodes have a fence device, or neither has
  std::optional<PlannedFence> against_node;
  std::vector<PlannedPool> pools;
  // See protection_plan.h.
  bool leases = false;
  std::string watchdog{};  // empty: there is none
  bool fences_by_disks = false;
  bool powers_on = false;
  bool accepts_suspend_risk = false;
  std::string partner_watchdog{};         // empty: the same as `watchdog`
  int first_drbd_minor = 100;             // above those that administrators usually choose
  std::chrono::seconds watchdog_floor{};  // the shortest timeout that both watchdogs grant

  [[nodiscard]] bool replicates() const {
    return std::ranges::any_of(pools, [](const PlannedPool& pool) { return !pool.drbd.empty(); });
  }
};

enum class Side : std::uint8_t { node, partner };
// Returns the hapair.json of one node, with comments.
std::string configuration_of(const PairPlan& plan, Side side);

Taken<std::string> take_name(std::string_view text);
Taken<std::string> take_address(std::string_view text);
Taken<PlannedFence> take_fence(std::string_view text);  // "fence_ipmilan ip=10.0.0.12 lanplus=1"
// Sets the pool's address from "192.0.2.10/24". The prefix length is optional.
std::expected<void, std::string> take_service_address(std::string_view text, PlannedPool& into);

}  // namespace hapair::cli
