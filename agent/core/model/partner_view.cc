#include "agent/core/model/partner_view.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/model/status_extension.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

constexpr std::uint8_t kFlagReleased = 1;
constexpr std::uint8_t kFlagFailed = 2;
constexpr std::uint8_t kFlagVetoes = 4;
// 0.5.0 gives 8, 16 and 32 a meaning, so they stay zero.
constexpr std::uint8_t kFlagWantsFence = 64;
constexpr std::uint8_t kFlagNetwork = 128;
constexpr std::uint8_t kFlagLeaving = 1;
constexpr std::uint8_t kFlagKeepsPools = 2;
constexpr std::uint8_t kFlagReplicates = 4;
constexpr std::uint8_t kFlagEvacuating = 8;
constexpr std::uint8_t kFlagNoTakeover = 16;
constexpr std::uint8_t kFlagFencesOnRequest = 32;
constexpr std::uint8_t kFlagExtended = 64;  // always set
constexpr std::uint8_t kFlagShowsLife = 128;

// PublishedCopy is in the upper bits of `owner` and `request`. From bit 2, `owner` has the state (3 bits) and `linked`,
// and `request` has the request (2 bits) and `outdated`.
constexpr unsigned kCopyAt = 2;
constexpr unsigned kLowBits = (1U << kCopyAt) - 1;

std::optional<PublishedCopy> read_copy(const ccm::PoolEntryLayout& entry) {
  const unsigned first = unsigned{entry.owner} >> kCopyAt;
  const unsigned second = unsigned{entry.request} >> kCopyAt;
  const PublishedCopy copy{static_cast<CopyState>(first & 7U), (first & 8U) != 0, static_cast<CopyRequest>(second & 3U),
                           (second & 4U) != 0};
  if (first > 15 || second > 7 || copy.state > CopyState::sole || copy.request > CopyRequest::outdate)
    return std::nullopt;
  return copy;
}

void write_copy(const PublishedCopy& copy, ccm::PoolEntryLayout& entry) {
  entry.owner |= static_cast<std::uint8_t>((std::to_underlying(copy.state) | (copy.linked ? 8U : 0U)) << kCopyAt);
  entry.request |= static_cast<std::uint8_t>((std::to_underlying(copy.request) | (copy.outdated ? 4U : 0U)) << kCopyAt);
}

std::optional<PartnerPool> read_entry(const ccm::PoolEntryLayout& entry, bool replicates) {
  const std::optional<PublishedCopy> copy = read_copy(entry);
  if (!copy || (!replicates && *copy != PublishedCopy{})) return std::nullopt;
  PartnerPool pool;
  pool.copy = *copy;
  pool.epoch = Epoch(entry.epoch);
  pool.claim = Epoch(entry.claim_epoch);
  pool.owner = owner_in(entry);
  pool.state = static_cast<PoolState>(entry.state);
  pool.request = static_cast<PoolRequest>(entry.request & kLowBits);
  if (pool.owner > PoolOwner::reader || entry.state >= kPoolStates) return std::nullopt;
  pool.released = (entry.flags & kFlagReleased) != 0;
  pool.failed_there = (entry.flags & kFlagFailed) != 0;
  pool.vetoes = (entry.flags & kFlagVetoes) != 0;
  pool.wants_fence = (entry.flags & kFlagWantsFence) != 0;
  if ((entry.flags & kFlagNetwork) != 0) pool.network = NetworkFaults{entry.links_down, entry.targets_lost};
  return pool;
}

constexpr unsigned kReloadingAt = 16;
constexpr unsigned kTargetsAt = 17;
constexpr std::uint32_t kNodeFaultBits = 0x7fff;

std::uint64_t mixed_words(const ccm::AgentBlockLayout& block) {
  return std::uint64_t{node_word(block, NodeField::mixed_high)} << 32U | node_word(block, NodeField::mixed_low);
}

NodeField usage_field(std::size_t entry) {
  return static_cast<NodeField>(std::to_underlying(NodeField::pool_halves) + entry / 2);
}

void read_node_fields(const ccm::AgentBlockLayout& block, PartnerView& view) {
  view.fence_timing = FenceTiming{std::chrono::milliseconds(node_word(block, NodeField::fence_wait_ms)),
                                  std::chrono::milliseconds(node_word(block, NodeField::fence_acting_ms))};
  view.standby = {{node_word(block, NodeField::own_standby)}, {node_word(block, NodeField::partner_standby)}};
  view.faults = static_cast<std::uint16_t>(node_word(block, NodeField::faults) & kNodeFaultBits);
  view.reloading = (mixed_words(block) >> kReloadingAt & 1U) != 0;
  for (std::size_t i = 0; i < view.fence_targets.size(); ++i)
    view.fence_targets.at(i) =
        mixed_words(block) >> (kTargetsAt + i * kFenceTargetBits) & ((1U << kFenceTargetBits) - 1);
}

void read_pool_fields(const ccm::AgentBlockLayout& block, std::size_t entry, PartnerPool& pool) {
  const auto half = static_cast<std::uint16_t>(node_word(block, usage_field(entry)) >> (entry % 2 * 16));
  pool.directive = {block.pools[entry].directive};
  pool.configured = true;
  pool.unsynced = static_cast<Settings>(half >> kUsageDigestBits);
  pool.unready = (node_word(block, NodeField::faults) >> (16 + entry) & 1U) != 0;
  pool.in_use = (mixed_words(block) >> entry & 1U) != 0;
}

PublishedLease read_lease(const StatusExtensionLayout& layout) {
  using Layout = StatusExtensionLayout;
  const std::uint16_t flags = layout.flags;
  return {.offered = (flags & Layout::kLeaseOffered) != 0,
          .bound = (flags & Layout::kLeaseBound) != 0,
          .armed = (flags & Layout::kLeaseArmed) != 0,
          .wants_acknowledgment = (flags & Layout::kWantsAcknowledgment) != 0,
          .fed = std::chrono::milliseconds(layout.lease_fed_ms)};
}

void write_node_fields(const PublishedView& view, ccm::AgentBlockLayout& block) {
  block.flags |= kFlagExtended;
  set_node_field(block, NodeField::fence_wait_ms, static_cast<std::uint32_t>(view.fence_timing.wait.count()));
  set_node_field(block, NodeField::fence_acting_ms, static_cast<std::uint32_t>(view.fence_timing.acting.count()));
  set_node_field(block, NodeField::own_standby, view.standby.own.bits);
  set_node_field(block, NodeField::partner_standby, view.standby.partner.bits);
  set_node_field(block, NodeField::faults,
                 std::uint32_t{view.faults.unready} << 16U | (view.faults.node & kNodeFaultBits));
  std::uint64_t mixed = std::uint64_t{view.reloading ? 1U : 0U} << kReloadingAt;
  for (std::size_t i = 0; i < view.fence_targets.size(); ++i)
    mixed |= std::uint64_t{view.fence_targets.at(i)} << (kTargetsAt + i * kFenceTargetBits);
  for (std::size_t i = 0; i < view.pools.size(); ++i) {
    const PublishedPool& pool = view.pools[i];
    mixed |= pool.in_use ? 1U << i : 0;
    const std::uint32_t half = std::uint32_t{pool.unsynced} << kUsageDigestBits | pool.usage_digest;
    set_node_field(block, usage_field(i), node_word(block, usage_field(i)) | half << (i % 2 * 16));
  }
  set_node_field(block, NodeField::mixed_low, static_cast<std::uint32_t>(mixed));
  set_node_field(block, NodeField::mixed_high, static_cast<std::uint32_t>(mixed >> 32U));
}

}  // namespace

std::uint32_t node_word(const ccm::AgentBlockLayout& block, NodeField word) {
  return block.pools[std::to_underlying(word)].node_word;
}

void set_node_field(ccm::AgentBlockLayout& block, NodeField word, std::uint32_t value) {
  block.pools[std::to_underlying(word)].node_word = value;
}

std::string_view text_of(NodeState state) {
  switch (state) {
    case NodeState::offline:
      return "offline";
    case NodeState::joining:
      return "joining";
    case NodeState::standby:
      return "standby";
    case NodeState::serving:
      return "serving";
    case NodeState::taking_over:
      return "taking-over";
    case NodeState::serving_both:
      return "serving-both";
    case NodeState::giving_back:
      return "giving-back";
    case NodeState::waiting_for_giveback:
      return "waiting-for-giveback";
    case NodeState::isolated:
      return "isolated";
    case NodeState::failed:
      return "failed";
    case NodeState::maintenance:
      return "maintenance";
  }
  return "unknown";
}

PoolOwner owner_in(const ccm::PoolEntryLayout& entry) { return static_cast<PoolOwner>(entry.owner & kLowBits); }

bool wants_pool(const PartnerPool& pool) {
  return pool.request == PoolRequest::hand_over || pool.request == PoolRequest::hand_over_now;
}

bool holds_nothing(const PartnerPool& pool) {
  const bool idle =
      pool.state == PoolState::unsettled || pool.state == PoolState::elsewhere || pool.state == PoolState::requesting;
  return idle && pool.owner != PoolOwner::publisher && pool.claim.value() == 0;
}

bool may_run(const PartnerPool& pool) {
  switch (pool.state) {
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::serving:
    case PoolState::stopping:
    case PoolState::failed:
      return true;
    case PoolState::probing:
      return pool.owner == PoolOwner::publisher;  // its hapaird restarted, but its resources did not
    case PoolState::unsettled:
    case PoolState::asking:
    case PoolState::elsewhere:
    case PoolState::requesting:
    case PoolState::claiming:
    case PoolState::fencing:
    case PoolState::releasing:
    case PoolState::released:
      return false;
  }
  return true;
}

bool is_too_old(const ccm::AgentBlockLayout& block, const ccm::AgentExtensionLayout& extension) {
  return block.serial != 0 && std::bit_cast<StatusExtensionLayout>(extension).version == 0;
}

std::optional<PartnerView> read_block(const ccm::AgentBlockLayout& block, const std::vector<PoolName>& pools,
                                      const ccm::AgentExtensionLayout& extension) {
  if (block.serial == 0 || is_too_old(block, extension) || block.pool_count > ccm::kMaxPools ||
      block.node_state > static_cast<std::uint8_t>(NodeState::maintenance) ||
      block.lease_over_ms > static_cast<std::uint64_t>(kLongestLeaseOver.count())) {
    return std::nullopt;
  }
  PartnerView view;
  view.serial = block.serial;
  view.run_id = block.agent_life;
  view.config_hash = block.shared_config_hash;
  view.saw_serial = block.saw_partner_serial;
  view.saw_run_id = block.saw_partner_life;
  view.node_state = static_cast<NodeState>(block.node_state);
  view.leaving = (block.flags & kFlagLeaving) != 0;
  view.keeps_pools = (block.flags & kFlagKeepsPools) != 0;
  view.evacuating = (block.flags & kFlagEvacuating) != 0;
  view.no_takeover = (block.flags & kFlagNoTakeover) != 0;
  view.fences_on_request = (block.flags & kFlagFencesOnRequest) != 0;
  view.shows_life = (block.flags & kFlagShowsLife) != 0;
  view.replicates = (block.flags & kFlagReplicates) != 0;
  view.maintenance_left_s = block.maintenance_left_s;
  view.lease_over = std::chrono::milliseconds(block.lease_over_ms);
  view.mailbox = block.mailbox;
  read_node_fields(block, view);
  const auto more = std::bit_cast<StatusExtensionLayout>(extension);
  view.lease = read_lease(more);
  view.storage_saved = (more.flags & StatusExtensionLayout::kStorageSaved) != 0;
  if ((more.flags & StatusExtensionLayout::kUnconfirmedDevice) != 0) view.faults |= NodeFaults::kUnconfirmedDevice;
  view.tests_devices = view.reads_vouching = more.version >= 2;
  if (more.version >= 2) view.power_off_sent = (more.flags & StatusExtensionLayout::kPowerOffSent) != 0;
  if (view.lease.fed > view.lease_over) return std::nullopt;
  view.pools.resize(pools.size());
  for (std::size_t i = 0; i < block.pool_count; ++i) {
    auto entry = read_entry(block.pools[i], view.replicates);
    if (!entry) return std::nullopt;
    read_pool_fields(block, i, *entry);
    const PoolExtensionLayout& pool = more.pools[i];
    if (pool.ballot_epoch > kHighestKeptEpoch) return std::nullopt;
    entry->full_digests = {pool.settings_digest, pool.usage_digest};
    entry->copy.vouches = (more.vouches >> i & 1U) != 0;
    entry->copy.doubted = (more.doubted >> i & 1U) != 0;
    entry->ballot_epoch = Epoch(pool.ballot_epoch);
    if ((more.flags & StatusExtensionLayout::kStorageRecords) != 0)
      entry->storage = {pool.storage_revision, pool.storage_digest, pool.storage_identity, pool.storage_filter};
    const std::string_view name = ccm::name_in(block.pools[i].name);
    const auto known = std::ranges::find(pools, name, &PoolName::view);
    if (known != pools.end()) {
      view.pools[static_cast<std::size_t>(known - pools.begin())] = *entry;
    } else if (may_run(*entry) || entry->claim.value() != 0) {
      view.unknown_pool = PoolName::parse(name) ? name : "a pool";
    }
  }
  return view;
}

ccm::AgentBlockLayout write_block(const PublishedView& view, std::uint64_t serial, std::uint64_t run_id,
                                  std::uint64_t config_hash, std::uint64_t saw_serial, std::uint64_t saw_run_id) {
  HAPAIR_CHECK(view.pools.size() <= ccm::kMaxPools, "the configuration was checked");
  ccm::AgentBlockLayout block{};
  block.serial = serial;
  block.agent_life = run_id;
  block.shared_config_hash = config_hash;
  block.saw_partner_serial = saw_serial;
  block.saw_partner_life = saw_run_id;
  block.pool_count = static_cast<std::uint16_t>(view.pools.size());
  block.node_state = static_cast<std::uint8_t>(view.node_state);
  block.flags = static_cast<std::uint8_t>((view.leaving ? kFlagLeaving : 0) | (view.keeps_pools ? kFlagKeepsPools : 0));
  if (view.evacuating) block.flags |= kFlagEvacuating;
  if (view.no_takeover) block.flags |= kFlagNoTakeover;
  if (view.fences_on_request) block.flags |= kFlagFencesOnRequest;
  if (view.shows_life) block.flags |= kFlagShowsLife;
  if (view.replicates) block.flags |= kFlagReplicates;
  block.maintenance_left_s = view.maintenance_left_s;
  block.lease_over_ms = static_cast<std::uint64_t>(view.lease_over.count());
  block.mailbox = view.mailbox;
  write_node_fields(view, block);
  for (std::size_t i = 0; i < view.pools.size(); ++i) {
    const PublishedPool& pool = view.pools[i];
    ccm::PoolEntryLayout& entry = block.pools[i];
    ccm::put_name(entry.name, pool.name.view());
    entry.epoch = pool.epoch.value();
    entry.claim_epoch = pool.claim.value();
    entry.directive = pool.directive.bits;
    entry.digest = pool.digest;
    entry.owner = static_cast<std::uint8_t>(pool.owner);
    entry.state = static_cast<std::uint8_t>(pool.state);
    entry.request = static_cast<std::uint8_t>(pool.request);
    entry.flags = static_cast<std::uint8_t>((pool.released ? kFlagReleased : 0) | (pool.failed_here ? kFlagFailed : 0) |
                                            (pool.vetoes ? kFlagVetoes : 0));
    write_copy(pool.copy, entry);
    if (pool.wants_fence) entry.flags |= kFlagWantsFence;
    if (pool.network) {
      entry.flags |= kFlagNetwork;
      entry.links_down = pool.network->links_down;
      entry.targets_lost = pool.network->targets_lost;
    }
  }
  return block;
}

ccm::AgentExtensionLayout write_extension(const PublishedView& view) {
  using Layout = StatusExtensionLayout;
  Layout layout{};
  layout.version = kExtensionVersion;
  layout.lease_fed_ms = static_cast<std::uint32_t>(view.lease.fed.count());
  layout.flags = Layout::kStorageRecords;
  if (view.storage_saved) layout.flags |= Layout::kStorageSaved;
  if ((view.faults.node & NodeFaults::kUnconfirmedDevice) != 0) layout.flags |= Layout::kUnconfirmedDevice;
  if (view.power_off_sent) layout.flags |= Layout::kPowerOffSent;
  if (view.lease.offered) layout.flags |= Layout::kLeaseOffered;
  if (view.lease.bound) layout.flags |= Layout::kLeaseBound;
  if (view.lease.armed) layout.flags |= Layout::kLeaseArmed;
  if (view.lease.wants_acknowledgment) layout.flags |= Layout::kWantsAcknowledgment;
  for (std::size_t i = 0; i < view.pools.size(); ++i) {
    const PublishedPool& pool = view.pools[i];
    if (pool.copy.vouches) layout.vouches |= static_cast<std::uint16_t>(1U << i);
    if (pool.copy.doubted) layout.doubted |= static_cast<std::uint16_t>(1U << i);
    layout.pools.at(i) = {pool.full_digests.settings, pool.full_digests.usage, pool.ballot_epoch.value(),
                          pool.storage.revision,      pool.storage.digest,     pool.storage.identity,
                          pool.storage.filter};
  }
  return std::bit_cast<ccm::AgentExtensionLayout>(layout);
}

}  // namespace hapair::agent
