// Keeps the trust in fence devices across reboots, in state_dir/fence-trust. Little-endian:
//
//   8 bytes   "HAPFENCE"
//   4         version, 1
//   4         number of entries, at most 64
//   36 each   digest of the device's program and options (32), Trust (1), whether the partner names the same device
//             (1), and the measured time of a power-off in units of 10 ms (2). 0.2.0 writes zeros for the last two, and
//             ignores them.
//   4         CRC32C of everything before it
//
// More kinds of entry have the digest of another text, so older releases ignore them:
//
//   - A watchdog's test (watchdog_service.h), with the time until the reset.
//   - A device's target. The byte about the partner has its DeviceTarget, and the time is 1 if it has passed a test.
//   - KnownPartner. That byte is 2 if the partner's release tests devices, and otherwise 1. The time has `machine`.
//
// Losing the file is safe: the devices and the watchdog are then untested.
#pragma once

#include <expected>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "agent/base/state/state_store.h"
#include "agent/config/policy_config.h"
#include "agent/core/devices/device_state.h"
#include "ccm/wire/mac.h"

namespace hapair::agent {

struct TrustEntry {
  ccm::Digest device{};
  Trust trust = Trust::unverified;
  std::uint8_t shared = 0;
  std::uint16_t off_10ms = 0;
  bool operator==(const TrustEntry&) const = default;
};
static_assert(sizeof(TrustEntry) == 36);
inline constexpr Duration kStoredOffUnit = std::chrono::milliseconds(10);
inline constexpr Duration kLongestStoredOff = std::chrono::minutes(10);
// Rounds up to TrustEntry::off_10ms.
std::uint16_t stored_time(Duration time);

std::vector<std::byte> encode_trust(const std::vector<TrustEntry>& entries);
std::expected<std::vector<TrustEntry>, std::string> decode_trust(std::span<const std::byte> bytes);

// What a test of the device holds for: its address and outlet, or else all of its options.
std::string target_text(const FenceDeviceConfig& device);

// The partner as it was last seen.
struct KnownPartner {
  bool tests_devices = true;  // false for 0.5.0
  std::uint16_t machine = 0;  // see own_machine_tag(); 0 if unknown
  bool operator==(const KnownPartner&) const = default;
};

class TrustStore {
 public:
  using OnProblem = std::function<void(const std::string&)>;
  TrustStore(sd_event* loop, const std::string& state_dir, const NodeName& partner, OnProblem on_problem);

  [[nodiscard]] TrustEntry get(const ccm::Digest& identity) const;
  [[nodiscard]] TrustEntry get(const FenceDeviceConfig& device) const { return get(identity_of(device)); }
  [[nodiscard]] DeviceTarget target_of(const FenceDeviceConfig& device) const;
  [[nodiscard]] bool tested(const FenceDeviceConfig& device) const;
  [[nodiscard]] KnownPartner partner() const;
  // These never block. They also repeat a write that failed.
  void put(const TrustEntry& next);
  void set(const FenceDeviceConfig& device, const DeviceState& state);
  void set_target(const FenceDeviceConfig& device, DeviceTarget target);
  void set_tested(const FenceDeviceConfig& device, bool tested);
  void set_partner(const KnownPartner& partner);

 private:
  [[nodiscard]] ccm::Digest identity_of(const FenceDeviceConfig& device) const;
  [[nodiscard]] TrustEntry target_entry(const FenceDeviceConfig& device) const;

  NodeName partner_;
  bool from_last_release_ = false;  // the file was written beside a partner that tests no devices
  OnProblem on_problem_;
  std::vector<TrustEntry> entries_;  // oldest first; includes earlier configurations
  std::uint64_t generation_ = 0;
  bool write_failed_ = false;
  StateWriter writer_;
};

}  // namespace hapair::agent
