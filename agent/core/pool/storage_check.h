// What the kernel last said about one pool's storage on this node. A resource agent's "stopped" is only a claim.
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
    routine,  // on the standby; nothing waits for it
    reload,   // only of what a reload takes out of the pool
  };

  // Replaces a check that is under way. Returns the serial for CheckStorage.
  std::uint64_t begin(Purpose purpose) {
    pending_ = purpose;
    return ++serial_;
  }
  // Nothing if that check was replaced or forgotten.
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
  // A probe or a stop waits for it.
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
