// The state of a node's copy of a replicated pool. The rules are in docs/safety.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair::agent {

// Wire format.
enum class CopyState : std::uint8_t {
  none = 0,     // the pool is not replicated
  unknown = 1,  // it is consistent, but may have missed writes
  absent = 2,   // its disk has failed, or is not set up
  stale = 3,    // it is marked as outdated, or is being resynchronized
  current = 4,  // it has every acknowledged write, and the partner's copy may have them too
  sole = 5,     // it is current, and the partner's copy cannot be served
};
std::string_view text_of(CopyState state);
constexpr bool is_current(CopyState state) { return state == CopyState::current || state == CopyState::sole; }

// What a node asks of its partner, chiefly while writes are held. Wire format.
enum class CopyRequest : std::uint8_t {
  none = 0,
  prepare = 1,  // acknowledge this status, which withdraws the answer to any earlier request
  outdate = 2,  // mark your copy as outdated
};

// What a node publishes about its copy.
struct PublishedCopy {
  CopyState state = CopyState::none;
  bool linked = false;  // the replication link is up
  CopyRequest request = CopyRequest::none;
  bool outdated = false;  // it was outdated in answer to the partner's current request
  bool vouches = false;   // it is unusable, and the reader's copy has every acknowledged write; since 0.6.0
  bool doubted = false;   // it seems current, but the reader may have written alone; since 0.6.0
  bool operator==(const PublishedCopy&) const = default;
};

// The answer to a hold. Only `refused` keeps the writes held.
enum class HoldAnswer : std::uint8_t { partner_outdated, partner_off, refused };

}  // namespace hapair::agent
