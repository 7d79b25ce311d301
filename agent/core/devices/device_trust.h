// Decides whether a device really controls the partner, by comparing its readings with the heartbeats. Pure.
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
  unverified = 0,  // not yet read while the partner was alive
  trusted = 1,     // read "on" while the partner was alive
  untrusted = 2,   // read "off" while the partner was alive
};

struct Presence {
  bool alive = false;  // authenticated heartbeats arrive
  Instant since{};     // when the current verdict began
  BootId boot{};       // the partner's last known boot ID; unknown if it may have changed unseen
};

Presence presence_of(const heartbeat::Assessment& seen, const std::optional<heartbeat::Sighting>& sighting);
// True if the partner can read the status that this node publishes.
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
  // True if this hapaird has switched the device off since the partner was last alive.
  [[nodiscard]] bool switched_off() const { return switched_off_; }
  // True if the device is off while the partner runs on another power supply.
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
  std::optional<Query> read_off_;  // an "off" reading not yet compared with the heartbeats
  Instant review_at_;
  bool switched_off_ = false;
  bool off_beside_others_ = false;
};

}  // namespace hapair::agent
