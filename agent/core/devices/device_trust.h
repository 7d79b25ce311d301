// Decides whether a device's "off" is about the partner, by comparing its readings with the partner's heartbeats. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/devices/device_plan.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "heartbeat/sighting.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

// The numbers are stored on disk.
enum class Trust : std::uint8_t {
  unverified = 0,  // until it is read while the partner is alive
  trusted = 1,     // it read on for a live partner; until it reads off for one
  untrusted = 2,   // it read off for a live partner; until it reads on for one
};

struct Presence {
  bool alive = false;  // authenticated heartbeats arrive
  Instant since{};     // without interruption
  BootId boot{};       // the partner's last known boot ID; unknown if it may have changed unseen
};

Presence presence_of(const heartbeat::Assessment& seen, const std::optional<heartbeat::Sighting>& sighting);
// The partner gets what this node publishes.
inline bool reads_status(const Presence& partner) { return partner.alive && partner.boot.known(); }

class DeviceTrust {
 public:
  // `settle` is the longest time that a partner still appears alive after it lost power.
  DeviceTrust(Trust stored, Duration settle) : trust_(stored), settle_(settle) {}

  void begin_query(Instant now, const Presence& partner);
  void on_reading(Instant now, PowerState state, const Presence& partner);
  // hapair sends a power-off to a device that has just read on.
  void on_switched_off() {
    switched_off_ = true;
    off_beside_others_ = false;
  }
  // Called when the partner's presence changes, and at review_at(). `has_other_supply`: another trusted device of the
  // same level is on, which explains a live partner.
  void review(Instant now, const Presence& partner, bool has_other_supply = false);

  [[nodiscard]] Trust trust() const { return trust_; }
  [[nodiscard]] bool off_is_proof() const {
    return trust_ == Trust::trusted || (trust_ == Trust::unverified && switched_off_);
  }
  // By this hapaird, since the partner was last alive.
  [[nodiscard]] bool switched_off() const { return switched_off_; }
  // It is off, and the partner runs on another power supply.
  [[nodiscard]] bool off_beside_others() const { return off_beside_others_; }
  [[nodiscard]] std::optional<Instant> review_at() const;

 private:
  struct Query {
    Instant began;
    Presence partner;
  };
  Trust trust_;
  Duration settle_;
  Query query_;
  std::optional<Query> read_off_;  // not yet compared with the heartbeats
  Instant review_at_;
  bool switched_off_ = false;
  bool off_beside_others_ = false;
};

}  // namespace hapair::agent
