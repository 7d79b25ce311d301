// The kernel's last report on whether a pool's storage is in use here. A resource agent's "stopped" is not proof.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "agent/core/model/engine_events.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class StorageCheck {
 public:
  enum class Purpose : std::uint8_t {
    probe,    // no resource was found running
    stop,     // every resource has stopped
    consent,  // the partner is about to be told that this node holds nothing
    routine,  // a periodic check of a pool not served here
    reload,   // checks only the storage that a reload removes
  };

  // Replaces a check that is under way. Returns the serial for CheckStorage.
  std::uint64_t begin(Purpose purpose) {
    pending_ = purpose;
    return ++serial_;
  }
  // Returns the check's purpose, or nothing if the check was replaced or cancelled.
  std::optional<Purpose> finish(Instant now, const StorageChecked& result) {
    if (!pending_ || result.serial != serial_) return std::nullopt;
    holder_ = result.holder;
    checked_at_ = now;
    return std::exchange(pending_, std::nullopt);
  }
  void cancel() { pending_.reset(); }
  // hapair itself uses the storage from now on.
  void forget() {
    pending_.reset();
    holder_.clear();
  }

  [[nodiscard]] bool pending() const { return pending_.has_value(); }
  [[nodiscard]] bool pending(Purpose purpose) const { return pending_ == purpose; }
  // True if a probe or a stop is waiting for this check.
  [[nodiscard]] bool awaited() const { return pending(Purpose::probe) || pending(Purpose::stop); }
  [[nodiscard]] bool in_use() const { return !holder_.empty(); }
  [[nodiscard]] const std::string& holder() const { return holder_; }
  [[nodiscard]] Instant checked_at() const { return checked_at_; }

 private:
  std::optional<Purpose> pending_;
  std::uint64_t serial_ = 0;
  std::string holder_;
  Instant checked_at_;
};

}  // namespace hapair::agent
