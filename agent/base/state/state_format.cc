#include "agent/base/state/state_format.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/model/hold_cause.h"
#include "ccm/base/check.h"
#include "ccm/base/crc32c.h"

namespace hapair::agent {
namespace {

static_assert(std::endian::native == std::endian::little, "the layouts are written as they lie in memory");

std::uint32_t crc_of(std::span<const std::byte> bytes) {
  constexpr std::size_t kCrcAt = offsetof(StateHeaderLayout, crc);
  constexpr std::array<std::byte, sizeof(std::uint32_t)> kZero{};
  std::uint32_t crc = crc32c(bytes.first(kCrcAt));
  crc = crc32c(kZero, crc);
  return crc32c(bytes.subspan(kCrcAt + kZero.size()), crc);
}

// Parses a zero-padded name; empty if it is invalid. An empty name is valid only with `or_empty`.
template <class NameType>
std::optional<NameType> name_from(const std::array<char, ccm::kNameBytes>& field, bool or_empty) {
  const std::string_view text = ccm::name_in(field);
  const bool padded = std::all_of(field.begin() + static_cast<std::ptrdiff_t>(text.size()), field.end(),
                                  [](char c) { return c == '\0'; });
  if (!padded) return std::nullopt;
  if (text.empty()) return or_empty ? std::optional<NameType>(NameType{}) : std::nullopt;
  return NameType::parse(text);
}

std::unexpected<std::string> wrong(std::string what) { return std::unexpected(std::move(what)); }

std::expected<PoolDurable, std::string> pool_from(const StatePoolLayout& layout, std::uint32_t version) {
  const auto pool = name_from<PoolName>(layout.pool, false);
  const auto owner = name_from<NodeName>(layout.owner, true);
  const bool leases = layout.leased != 0 || layout.armed != 0 || layout.lease_over_ms != 0;
  const bool known = layout.earlier_boot <= (version >= kFirstVersionWithEarlierBoot ? 1 : 0) && layout.released <= 1 &&
                     layout.held <= 1 && layout.leased <= 1 && layout.lease_over_ms <= kLongestLeaseOver.count() &&
                     (version >= kFirstVersionWithLeases || !leases);
  if (!pool || !owner || !known) return wrong("a pool's entry has invalid values");
  return PoolDurable{
      .pool = *pool,
      .epoch = Epoch(layout.epoch),
      .owner = *owner,
      .released = layout.released == 1,
      .claim = Epoch(layout.claim),
      .partner_boot = BootId{layout.partner_boot},
      .held = layout.held == 1,
      .earlier_boot = version < kFirstVersionWithEarlierBoot ? layout.held == 0 : layout.earlier_boot == 1,
      .leased = layout.leased == 1};
}

std::size_t pool_bytes(const StateHeaderLayout& header) {
  if (header.version == 1) return kPoolBytesOfVersion1;
  return header.version < kFirstVersionWithLeases ? kPoolBytesOfVersion3 : sizeof(StatePoolLayout);
}

std::size_t orders_bytes(const StateHeaderLayout& header) {
  return header.version < kFirstVersionWithOrders ? 0 : sizeof(StateOrdersLayout);
}

std::size_t directives_bytes(const StateHeaderLayout& header) {
  return header.version <= kVersionWithoutDirectives ? 0 : sizeof(StateDirectivesLayout);
}

std::size_t notes_bytes(const StateHeaderLayout& header) {
  return header.version <= kVersionWithoutNotes ? 0 : sizeof(StateNotesLayout);
}

std::size_t leases_bytes(const StateHeaderLayout& header) {
  return header.version <= kVersionWithoutNodeLeases ? 0 : sizeof(StateLeasesLayout);
}

StateLeasesLayout leases_of(const DurableState& state) {
  using Layout = StateLeasesLayout;
  const PairRecord& pair = state.pair;
  const LeaseTerms bound = pair.bound.value_or(LeaseTerms{});
  const LeaseTerms armed = pair.armed.value_or(LeaseTerms{});
  Layout layout{.flags = Layout::kSameRules | (pair.signs_tested ? Layout::kSignsTested : 0) |
                         (pair.bound ? Layout::kBound : 0) | (pair.armed ? Layout::kArmed : 0),
                .in_sync = 0,
                .bound_over_ms = static_cast<std::uint32_t>(bound.over.count()),
                .armed_over_ms = static_cast<std::uint32_t>(armed.over.count()),
                .bound_arbiter = bound.arbiter,
                .armed_arbiter = armed.arbiter,
                .bound_fed_ms = static_cast<std::uint32_t>(bound.fed.count()),
                .armed_fed_ms = static_cast<std::uint32_t>(armed.fed.count()),
                .in_sync_at = {}};
  for (std::size_t i = 0; i < state.pools.size(); ++i) {
    layout.in_sync |= state.pools[i].in_sync_at ? 1U << i : 0;
    layout.in_sync_at.at(i) = state.pools[i].in_sync_at.value_or(Epoch()).value();
  }
  return layout;
}

bool take_leases(std::span<const std::byte> bytes, std::uint64_t first_mailbox, DurableState& state) {
  using Layout = StateLeasesLayout;
  using std::chrono::milliseconds;
  Layout layout{};
  std::ranges::copy(bytes, reinterpret_cast<std::byte*>(&layout));
  if (bytes.empty() && (first_mailbox ^ kFlagsInMailbox) < Layout::kBound)
    layout.flags = static_cast<std::uint32_t>(first_mailbox ^ kFlagsInMailbox);
  layout.flags |= Layout::kSameRules;
  const auto has = [&layout](std::uint32_t flag) { return (layout.flags & flag) != 0; };
  state.pair = {.signs_tested = has(Layout::kSignsTested)};
  if (has(Layout::kBound))
    state.pair.bound = {milliseconds(layout.bound_over_ms), milliseconds(layout.bound_fed_ms), layout.bound_arbiter};
  if (has(Layout::kArmed))
    state.pair.armed = {milliseconds(layout.armed_over_ms), milliseconds(layout.armed_fed_ms), layout.armed_arbiter};
  for (std::size_t i = 0; i < state.pools.size(); ++i) {
    if ((layout.in_sync >> i & 1U) != 0) state.pools[i].in_sync_at = Epoch(layout.in_sync_at.at(i));
  }
  return leases_of(state) == layout && std::ranges::max(layout.in_sync_at) <= kHighestKeptEpoch &&
         std::max(layout.bound_over_ms, layout.armed_over_ms) <= kLongestLeaseOver.count() &&
         layout.bound_fed_ms <= layout.bound_over_ms && layout.armed_fed_ms <= layout.armed_over_ms;
}

StateNotesLayout notes_of(const DurableState& state) {
  StateNotesLayout layout{};
  for (std::size_t i = 0; i < state.pools.size(); ++i) {
    const PoolDurable& pool = state.pools[i];
    layout.at(i) = {pool.unsynced, pool.resets.count, pool.resets.served, pool.resets.requested, pool.agreed_usage};
  }
  return layout;
}

bool take_notes(std::span<const std::byte> bytes, DurableState& state) {
  StateNotesLayout layout{};
  std::ranges::copy(bytes, std::as_writable_bytes(std::span(layout)).begin());
  for (std::size_t i = 0; i < state.pools.size(); ++i) {
    const StatePoolNotesLayout& notes = layout.at(i);
    if (notes.unsynced > kAllSettings || notes.resets > ResetRecord::kLimit || notes.served > 1 || notes.requested > 1)
      return false;
    state.pools[i].unsynced = notes.unsynced;
    state.pools[i].resets = {notes.resets, notes.served == 1, notes.requested == 1};
    state.pools[i].agreed_usage = notes.agreed_usage;
  }
  return true;
}

StateDirectivesLayout directives_of(const DurableState& state) {
  StateDirectivesLayout layout{state.standby.own.bits, state.standby.partner.bits, {}};
  for (std::size_t i = 0; i < state.pools.size(); ++i) layout.pools.at(i) = state.pools[i].directive.bits;
  return layout;
}

void take_directives(std::span<const std::byte> bytes, DurableState& state) {
  StateDirectivesLayout layout{};
  std::ranges::copy(bytes, reinterpret_cast<std::byte*>(&layout));
  state.standby = {{layout.own_standby}, {layout.partner_standby}};
  for (std::size_t i = 0; i < state.pools.size(); ++i) state.pools[i].directive = {layout.pools.at(i)};
}

template <std::size_t N>
void put_text(std::array<char, N>& field, const std::string& text) {
  text.copy(field.data(), N);
}

// The text up to the first zero. Only zeros may follow.
template <std::size_t N>
std::optional<std::string> text_from(const std::array<char, N>& field) {
  const auto end = std::ranges::find(field, '\0');
  if (std::any_of(end, field.end(), [](char c) { return c != '\0'; })) return std::nullopt;
  return std::string(field.begin(), end);
}

StateOrdersLayout orders_of(const DurableState& state) {
  StateOrdersLayout layout{};
  for (std::size_t i = 0; i < kInhibited; ++i) {
    const Inhibition& from = state.inhibitions.at(i);
    StateInhibitionLayout& to = layout.inhibitions.at(i);
    to.on = from.on ? 1 : 0;
    to.cause = from.cause == hold_cause({}, from.reason) ? 0 : std::to_underlying(from.cause);
    to.since_ms = from.since.count();
    to.until_ms = from.until.count();
    to.length_ms = from.length.count();
    to.ends_ns = ns_of(from.ends);
    put_text(to.by, from.by);
    put_text(to.reason, from.reason);
  }
  HAPAIR_CHECK(state.fences.size() <= kFencesKept, "the engine keeps no more");
  layout.fence_count = static_cast<std::uint32_t>(state.fences.size());
  for (std::size_t i = 0; i < state.fences.size(); ++i) {
    layout.fences_ms.at(i) = state.fences[i].wall.count();
    layout.fences_ns.at(i) = ns_of(state.fences[i].when);
  }
  return layout;
}

// At most 139 years after 1970, so that arithmetic in nanoseconds cannot overflow.
bool in_range(std::int64_t ms) {
  constexpr std::int64_t kLatestMs = std::int64_t{1} << 42;
  return ms >= 0 && ms <= kLatestMs;
}

bool in_range_ns(std::int64_t ns) {
  constexpr std::int64_t kMostNs = std::int64_t{1} << 62;
  return ns > -kMostNs && ns < kMostNs;
}

// Returns false for a value that no version defines.
bool take_orders(const StateOrdersLayout& layout, DurableState& state) {
  for (std::size_t i = 0; i < kInhibited; ++i) {
    const StateInhibitionLayout& from = layout.inhibitions.at(i);
    const auto by = text_from(from.by);
    const auto reason = text_from(from.reason);
    const bool zero = std::ranges::all_of(from.zero, [](std::uint8_t byte) { return byte == 0; });
    if (!by || !reason || !zero || from.on > 1 || from.cause > kHoldCauses.size()) return false;
    if (!in_range(from.since_ms) || !in_range(from.until_ms) || !in_range(from.length_ms) || !in_range_ns(from.ends_ns))
      return false;
    if (from.on == 0) continue;
    state.inhibitions.at(i) = {.on = true,
                               .since = WallTime(from.since_ms),
                               .length = WallTime(from.length_ms),
                               .until = WallTime(from.until_ms),
                               .ends = instant_of_ns(from.ends_ns),
                               .by = *by,
                               .reason = *reason,
                               .cause = stored_hold_cause(from.cause, *reason)};
  }
  if (layout.fence_count > kFencesKept || layout.zero != 0) return false;
  for (std::size_t i = 0; i < layout.fence_count; ++i) {
    if (!in_range(layout.fences_ms.at(i)) || !in_range_ns(layout.fences_ns.at(i))) return false;
    state.fences.push_back({WallTime(layout.fences_ms.at(i)), instant_of_ns(layout.fences_ns.at(i))});
  }
  return true;
}

std::expected<void, std::string> check_header(const StateIdentity& identity, const StateHeaderLayout& header,
                                              std::span<const std::byte> bytes) {
  if (header.magic != kStateMagic) return wrong("it is not a hapair state file");
  if (header.version < kOldestStateVersion || header.version > kStateVersion) {
    return wrong("it has version " + std::to_string(header.version) + "; this hapaird reads versions " +
                 std::to_string(kOldestStateVersion) + " to " + std::to_string(kStateVersion));
  }
  if (header.bytes != bytes.size()) {
    return wrong("it has " + std::to_string(bytes.size()) + " bytes, but its header says " +
                 std::to_string(header.bytes) + ": it is truncated or partly written");
  }
  if (header.crc != crc_of(bytes))
    return wrong("its checksum (CRC32C) does not match: it is damaged or partly written");
  if (header.pool_count > ccm::kMaxPools || bytes.size() != sizeof header + header.pool_count * pool_bytes(header) +
                                                                orders_bytes(header) + directives_bytes(header) +
                                                                notes_bytes(header) + leases_bytes(header)) {
    return wrong("its number of pools does not match its length");
  }
  const auto pair = name_from<PairName>(header.pair, false);
  const auto node = name_from<NodeName>(header.node, false);
  if (!pair || !node) return wrong("it has an invalid pair or node name");
  if (*pair != identity.pair || *node != identity.node) {
    return wrong("it belongs to node " + node->text() + " of pair " + pair->text() + ", but this is node " +
                 identity.node.text() + " of pair " + identity.pair.text());
  }
  return {};
}

}  // namespace

std::vector<std::byte> encode_state(const StateIdentity& identity, const DurableState& state) {
  HAPAIR_CHECK(state.pools.size() <= ccm::kMaxPools, "the configuration allows no more pools");
  StateHeaderLayout header{};
  header.magic = kStateMagic;
  header.version = kStateVersion;
  header.pool_count = static_cast<std::uint32_t>(state.pools.size());
  header.bytes = static_cast<std::uint32_t>(sizeof header + state.pools.size() * sizeof(StatePoolLayout) +
                                            sizeof(StateOrdersLayout) + directives_bytes(header) + notes_bytes(header) +
                                            leases_bytes(header));
  ccm::put_name(header.pair, identity.pair.view());
  ccm::put_name(header.node, identity.node.view());
  header.boot_id = state.boot_id.bytes;
  std::vector<std::byte> bytes(header.bytes);
  std::size_t at = sizeof header;
  for (const PoolDurable& pool : state.pools) {
    StatePoolLayout layout{};
    ccm::put_name(layout.pool, pool.pool.view());
    ccm::put_name(layout.owner, pool.owner.view());
    layout.epoch = pool.epoch.value();
    layout.claim = pool.claim.value();
    layout.released = pool.released ? 1 : 0;
    layout.held = pool.held ? 1 : 0;
    layout.earlier_boot = pool.earlier_boot ? 1 : 0;
    layout.leased = pool.leased ? 1 : 0;
    layout.partner_boot = pool.partner_boot.bytes;
    std::memcpy(bytes.data() + at, &layout, sizeof layout);
    at += sizeof layout;
  }
  const auto append = [&](const auto& part) {
    std::memcpy(bytes.data() + at, &part, sizeof part);
    at += sizeof part;
  };
  append(orders_of(state));
  append(directives_of(state));
  append(notes_of(state));
  append(leases_of(state));
  std::memcpy(bytes.data(), &header, sizeof header);
  header.crc = crc_of(bytes);
  std::memcpy(bytes.data(), &header, sizeof header);
  return bytes;
}

bool is_damaged_state(std::span<const std::byte> bytes) {
  StateHeaderLayout header{};
  if (bytes.size() < sizeof header) return true;
  std::memcpy(&header, bytes.data(), sizeof header);
  const bool known =
      header.magic == kStateMagic && header.version >= kOldestStateVersion && header.version <= kStateVersion;
  return header.magic == 0 || (known && (header.bytes != bytes.size() || header.crc != crc_of(bytes)));
}

std::expected<DurableState, std::string> decode_state(const StateIdentity& identity, std::span<const std::byte> bytes) {
  StateHeaderLayout header{};
  if (bytes.size() < sizeof header) {
    return wrong("it has only " + std::to_string(bytes.size()) + " bytes: it is truncated or partly written");
  }
  std::memcpy(&header, bytes.data(), sizeof header);
  if (const auto good = check_header(identity, header, bytes); !good) return std::unexpected(good.error());
  DurableState state;
  state.boot_id.bytes = header.boot_id;
  std::uint64_t first_mailbox = 0;
  for (std::size_t i = 0; i < header.pool_count; ++i) {
    StatePoolLayout layout{};
    std::memcpy(&layout, bytes.data() + sizeof header + i * pool_bytes(header), pool_bytes(header));
    if (i == 0) first_mailbox = layout.mailbox;
    auto pool = pool_from(layout, header.version);
    if (!pool) return std::unexpected(pool.error());
    if (std::ranges::find(state.pools, pool->pool, &PoolDurable::pool) != state.pools.end()) {
      return wrong("it holds pool " + pool->pool.text() + " twice");
    }
    state.pools.push_back(*pool);
  }
  if (orders_bytes(header) == 0) return state;
  if (!take_leases(bytes.last(leases_bytes(header)), first_mailbox, state))
    return wrong("its leases have invalid values");
  bytes = bytes.first(bytes.size() - leases_bytes(header));
  if (!take_notes(bytes.last(notes_bytes(header)), state)) return wrong("its count of resets has invalid values");
  bytes = bytes.first(bytes.size() - notes_bytes(header));
  StateOrdersLayout orders{};
  take_directives(bytes.last(directives_bytes(header)), state);
  std::memcpy(&orders, bytes.last(sizeof orders + directives_bytes(header)).data(), sizeof orders);
  if (!take_orders(orders, state)) return wrong("its maintenance or fencing history has invalid values");
  return state;
}

}  // namespace hapair::agent
