// What a pool's names led to when this node last looked, and what that means for a start.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/storage_match.h"

namespace hapair::agent {

class StorageSighting {
 public:
  struct Look {
    Instant began{};
    std::uint64_t names = 0;   // PoolPlan::storage_digest
    bool served = false;       // it reads the mounted disks
    std::uint32_t record = 0;  // StorageSummary::digest; a later record may be newer than what it has read
    Instant ended{};
    StorageMap seen{};
    std::string problem{};  // nothing could be read
  };

  // Replaces a look that is under way. Returns the serial for IdentifyStorage.
  std::uint64_t begin(Look look) {
    pending_ = std::move(look);
    return ++serial_;
  }
  // Returns false if the look was replaced.
  bool finish(Instant now, const StorageIdentified& result) {
    if (!pending_ || result.serial != serial_) return false;
    last_ = std::exchange(pending_, std::nullopt);
    last_->ended = now;
    last_->seen = result.seen;
    last_->problem = result.problem;
    return true;
  }

  [[nodiscard]] const std::optional<Look>& pending() const { return pending_; }
  [[nodiscard]] const std::optional<Look>& last() const { return last_; }

  // Why a start would be refused. A disk that is only missing is left to the readiness check.
  std::optional<StorageRefusal> refusal;

 private:
  std::optional<Look> pending_;
  std::optional<Look> last_;
  std::uint64_t serial_ = 0;
};

}  // namespace hapair::agent
