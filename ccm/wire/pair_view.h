// What ccmd shows to consumers that watch the pair: its own observation of the partner, and hapaird's conclusions.
#pragma once

#include <array>
#include <cstdint>

#include "ccm/wire/status_page.h"

namespace hapair::ccm {

enum class Permit : std::uint8_t { unknown = 0, absent = 1, held = 2 };

struct PoolPermitLayout {
  std::array<char, kNameBytes> pool{};
  std::uint64_t epoch = 0;  // while the permit is held
  Permit permit = Permit::unknown;
  std::array<std::uint8_t, 7> zero{};
  bool operator==(const PoolPermitLayout&) const = default;
};

// All zero unless hapaird runs.
struct AgentViewLayout {
  std::array<char, 22> partner_state_name{};
  std::uint8_t partner_proven_down = 0;
  std::uint8_t partner_state = 0;  // HAPAIR_PARTNER_UNKNOWN and so on, in ccm/client/hapair_ports.h
  std::array<PoolPermitLayout, kMaxPools> pools{};
  bool operator==(const AgentViewLayout&) const = default;
};
static_assert(sizeof(AgentViewLayout) == 24 + kMaxPools * 48);

// From the partner's last authenticated page. All zero if there was none yet.
struct PartnerViewLayout {
  std::array<std::uint8_t, 16> boot_id{};
  BootPhase phase = BootPhase::unknown;
  std::uint8_t connected = 0;  // a rail has completed its handshake, and still works
  std::array<std::uint8_t, 6> zero{};
  bool operator==(const PartnerViewLayout&) const = default;
};

struct PairViewLayout {
  std::uint64_t heartbeat = 0;   // the counter of the partner's ccmd
  std::int64_t heard_at_ns = 0;  // CLOCK_BOOTTIME of its last change
  std::int64_t published_at_ns = 0;
  PartnerViewLayout partner;
  AgentViewLayout agent;
};

// ccmd publishes at least once a second. An older view is from a ccmd that hangs.
inline constexpr std::int64_t kPairViewValidNs = 3'000'000'000;

struct PairViewMemory {
  std::uint64_t magic;
  std::uint32_t sequence;
  std::uint32_t zero;
  PairViewLayout view;
};
inline constexpr std::uint64_t kPairViewMagic = 0x3157454956504148;  // "HAPVIEW1"

}  // namespace hapair::ccm
