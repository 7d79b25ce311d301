// The shared memory of one shm port connection: the messages in transit, and the flag that revokes access to the
// exposed memory. The exposer owns that memory and creates the ring; the poster posts operations to it.
//
//   offset  written by  what
//      0    exposer     magic u64 "HAPMSGR1"
//     64    exposer     taken u64: messages that reached a receive buffer; revoked u32 at 72
//    128    poster      sent u64: messages placed; busy u32 at 136: it is accessing the exposed memory
//    256    poster      length u32 of each of the 64 slots
//   4096    poster      the slots, 4096 bytes each; message i is in slot i % 64
//
// Each side keeps its own count, and validates the other's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/fabric/port_fabric.h"

namespace hapair::ccm {

inline constexpr std::uint64_t kMessageRingMagic = 0x315247534d504148;  // "HAPMSGR1"
inline constexpr std::size_t kRingPlaces = PortFabric::kQueueDepth;

struct RingLayout {
  struct alignas(64) Head {
    std::uint64_t magic;
  } head;
  struct alignas(64) Exposer {
    std::uint64_t taken;
    std::uint32_t revoked;
  } exposer;
  struct alignas(64) Poster {
    std::uint64_t sent;
    std::uint32_t busy;
  } poster;
  std::uint32_t zero[16];
  std::uint32_t length[kRingPlaces];
  alignas(4096) std::byte place[kRingPlaces][PortFabric::kMaxMessage];
};
static_assert(offsetof(RingLayout, exposer) == 64 && offsetof(RingLayout, poster) == 128);
static_assert(offsetof(RingLayout, length) == 256 && offsetof(RingLayout, place) == 4096);
inline constexpr std::size_t kRingBytes = sizeof(RingLayout);
static_assert(kRingBytes == 4096 * (kRingPlaces + 1));

// The exposing side's half.
class ExposerRing {
 public:
  // `memory` is kRingBytes, zeroed.
  explicit ExposerRing(Mapping memory);

  // Revokes the poster's access. Returns false if the poster is in the middle of a copy. It checks the flag before each
  // copy, so after a true result the poster never touches the memory again.
  bool revoke();

  enum class Look : std::uint8_t { nothing, message, broken };
  Look look();                                    // checks for a new message
  std::uint32_t take(std::span<std::byte> into);  // copies the message that look() found, and returns its length

 private:
  [[nodiscard]] RingLayout& layout() { return *reinterpret_cast<RingLayout*>(memory_.bytes().data()); }
  Mapping memory_;
  std::uint64_t taken_ = 0;
  std::uint32_t length_ = 0;  // of the message that look() found
};

// The posting side's half.
class PosterRing {
 public:
  // Empty if the memory is not a ring.
  static std::optional<PosterRing> attach(Mapping memory);

  // The caller has at most kRingPlaces messages outstanding. Returns the message's number, from 1.
  std::uint64_t put(std::span<const std::byte> message);
  // How many messages were taken; empty if the other side's count is impossible.
  [[nodiscard]] std::optional<std::uint64_t> taken();

  // Call these around each copy to or from the exposed memory. False means that access was revoked.
  bool begin_piece();
  void end_piece();

 private:
  explicit PosterRing(Mapping memory) : memory_(std::move(memory)) {}
  [[nodiscard]] RingLayout& layout() { return *reinterpret_cast<RingLayout*>(memory_.bytes().data()); }
  Mapping memory_;
  std::uint64_t sent_ = 0;
  std::uint64_t taken_ = 0;
};

}  // namespace hapair::ccm
