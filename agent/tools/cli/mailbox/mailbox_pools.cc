#include "agent/tools/cli/mailbox/mailbox_pools.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <algorithm>

#include <cerrno>
#include <cstring>

#include "agent/core/lease/slot_decision.h"
#include "ccm/base/direct_io.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

using ccm::OwnershipSlot;
using ccm::PairSide;

std::string_view name_of(const PoolOnDisk& pool, PairSide side) {
  if (side == PairSide::none) return "nobody";
  return pool.slots.at(side == PairSide::lower ? 0 : 1).node.view();
}

std::string_view title_of(const PoolOnDisk& pool) { return pool.pool.empty() ? "node leases" : pool.pool.view(); }

ccm::OwnershipDecision decided_of(const PoolOnDisk& pool) {
  ccm::OwnershipDecision newest;
  for (const SlotOnDisk& on : pool.slots) {
    if (on.slot && on.slot->decided.instance > newest.instance) newest = on.slot->decided;
  }
  return newest;
}

// True if the slot holds a ballot for an ownership change that is not decided yet.
bool under_way(const OwnershipSlot& slot, const ccm::OwnershipDecision& decided) {
  return slot.instance > decided.instance && slot.ballot > 0;
}

std::string problem_of(const SlotOnDisk& on) {
  switch (on.slot.error()) {
    case ccm::SlotError::blank:
      return {};
    case ccm::SlotError::garbage:
      return "the slot is damaged or partly written; run hapair mailbox init --overwrite, then restart hapaird on both "
             "nodes";
    case ccm::SlotError::version:
      return "the slot has a different format version; install the same hapair version on both nodes";
    case ccm::SlotError::foreign_pair:
      return "the slot belongs to another pair; if the disk is this pair's, run hapair mailbox init --overwrite, then "
             "restart hapaird on both nodes";
    case ccm::SlotError::foreign_node:
      return "another node wrote the slot; use the same node names in both configurations. If the names changed, run "
             "hapair mailbox init --overwrite, then restart hapaird on both nodes";
    case ccm::SlotError::foreign_pool:
      return "the slot belongs to another pool; list the pools in the same order on both nodes";
    case ccm::SlotError::misplaced:
      return "the slot was written for another disk; list ccm.mailbox_disks in the same order on both nodes. If the "
             "number of disks changed, stop the pools and run hapair mailbox init --overwrite on each disk";
    case ccm::SlotError::forged:
      return "the slot failed authentication; compare the two key files. If the key changed, stop the pools and run "
             "hapair mailbox init --overwrite on each disk";
    case ccm::SlotError::malformed:
      return "the slot's values are inconsistent; please report this as a bug in hapair";
  }
  return {};
}

std::string problem_text(const PoolOnDisk& pool, const SlotOnDisk& on) {
  return fmt::format("{}: the ownership slot of {} is unusable: {}", title_of(pool), on.node.view(), problem_of(on));
}

std::string decision_line(const PoolOnDisk& pool, const ccm::OwnershipDecision& decided) {
  if (decided.instance == 0)
    return pool.pool.empty() ? "" : fmt::format("  {}: no owner committed yet\n", pool.pool.view());
  const std::string_view owner = name_of(pool, decided.value.owner);
  if (pool.pool.empty()) {
    const agent::SlotDecision kind = agent::kind_of(decided.value);
    return fmt::format("  {}: {} has {} (instance {})\n", title_of(pool), owner,
                       kind == agent::SlotDecision::answer      ? "answered its partner's last claim"
                       : kind == agent::SlotDecision::challenge ? "asked its partner for a sign of life"
                                                                : "revoked its partner's lease",
                       decided.instance);
  }
  return fmt::format("  {}: committed to {} at epoch {} (instance {})\n", pool.pool.view(), owner,
                     decided.value.epoch.value(), decided.instance);
}

std::string lines_of(const PoolOnDisk& pool) {
  const ccm::OwnershipDecision decided = decided_of(pool);
  std::string out = decision_line(pool, decided);
  for (const SlotOnDisk& on : pool.slots) {
    if (!on.slot) {
      if (on.slot.error() != ccm::SlotError::blank) out += "  " + problem_text(pool, on) + "\n";
      continue;
    }
    if (!under_way(*on.slot, decided)) continue;
    out += fmt::format("  {}: ballot {} of {} is in progress in instance {}: {}\n", title_of(pool), on.slot->ballot,
                       on.node.view(), on.slot->instance,
                       on.slot->voted_in == 0
                           ? "no vote yet"
                           : fmt::format("a vote for {} at epoch {}, which may be committed",
                                         name_of(pool, on.slot->vote.owner), on.slot->vote.epoch.value()));
  }
  return out;
}

Json json_of(const PoolOnDisk& pool, const SlotOnDisk& on) {
  Json out{{"node", on.node.text()}, {"state", on.slot ? "written" : std::string(text_of(on.slot.error()))}};
  if (!on.slot) return out;
  out["life"] = on.slot->run_id;
  out["sequence"] = on.slot->sequence;
  out["founded"] = on.slot->founded;
  out["instance"] = on.slot->instance;
  out["ballot"] = on.slot->ballot;
  out["voted_in"] = on.slot->voted_in;
  if (on.slot->voted_in > 0) {
    out["vote"] = {{"epoch", on.slot->vote.epoch.value()}, {"owner", std::string(name_of(pool, on.slot->vote.owner))}};
  }
  return out;
}

}  // namespace

PoolsOnDisk observe_pools(const std::string& device, const ccm::DiskPair& of, const std::vector<PoolName>& pools,
                          std::size_t disk, std::size_t disks, const ccm::Key& key) {
  PoolsOnDisk observed;
  const Fd fd(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC | O_NONBLOCK));
  if (!fd.valid()) {
    observed.error = errno;
    return observed;
  }
  const ccm::Key slots_key = ccm::slot_key(key);
  const DirectBlock block;
  const bool lower = ccm::side_of(of.node, of.partner) == PairSide::lower;
  for (std::size_t i = 0; i <= pools.size(); ++i) {
    const bool for_leases = i == pools.size();
    PoolOnDisk& pool = for_leases ? observed.leases : observed.pools.emplace_back();
    if (!for_leases) pool.pool = pools[i];
    pool.slots[0].node = lower ? of.node : of.partner;
    pool.slots[1].node = lower ? of.partner : of.node;
    for (const PairSide side : {PairSide::lower, PairSide::upper}) {
      const ccm::SlotPlace place{.of = of,
                                 .writer = side,
                                 .pool = pool.pool,
                                 .pool_place = static_cast<std::uint8_t>(for_leases ? ccm::kNodeSlotPlace : i),
                                 .disk = static_cast<std::uint8_t>(disk),
                                 .disks = static_cast<std::uint8_t>(disks)};
      observed.error = read_block(fd, place.block(), block);
      if (observed.error != 0) return observed;
      pool.slots.at(side == PairSide::lower ? 0 : 1).slot = ccm::decode_slot(block.bytes(), place, slots_key, pools);
    }
  }
  return observed;
}

std::string text_of(const PoolsOnDisk& observed) {
  if (observed.error != 0) return fmt::format("  cannot read the ownership slots: {}\n", std::strerror(observed.error));
  std::string out;
  for (const PoolOnDisk& pool : observed.pools) out += lines_of(pool);
  return out + lines_of(observed.leases);
}

Json json_of(const PoolsOnDisk& observed) {
  Json out = Json::array();
  for (const PoolOnDisk& pool : observed.pools) {
    const ccm::OwnershipDecision decided = decided_of(pool);
    Json one{{"pool", pool.pool.text()}, {"instance", decided.instance}};
    if (decided.instance > 0) {
      one["owner"] = std::string(name_of(pool, decided.value.owner));
      one["epoch"] = decided.value.epoch.value();
    }
    one["slots"] = Json::array({json_of(pool, pool.slots[0]), json_of(pool, pool.slots[1])});
    out.push_back(std::move(one));
  }
  return out;
}

std::vector<std::string> problems_of(const PoolsOnDisk& observed) {
  std::vector<std::string> problems;
  const auto add = [&problems](const PoolOnDisk& pool) {
    for (const SlotOnDisk& on : pool.slots) {
      if (!on.slot && on.slot.error() != ccm::SlotError::blank) problems.push_back(problem_text(pool, on));
    }
  };
  std::ranges::for_each(observed.pools, add);
  add(observed.leases);
  return problems;
}

}  // namespace hapair::cli
