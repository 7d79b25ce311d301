// Applies a reload to the pools, wholly or not at all. What is removed or changed is stopped with its old parameters,
// then the lists are swapped, and then what is missing is started. If such a start fails, the same steps lead back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/standby_probe.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class PoolChanger {
 public:
  PoolChanger(const EngineState& view, EngineConfig& config, Outbox& out, OwnershipStore& store,
              InhibitionSet& inhibitions, PartnerTracker& partner, StandbyProbe& standby, PoolDriver& driver)
      : view_(view),
        config_(config),
        out_(out),
        store_(store),
        inhibitions_(inhibitions),
        partner_(partner),
        standby_(standby),
        driver_(driver) {}

  void begin(Instant now, const ChangePools& request);
  // Called after the pools are reconciled. Returns true if they must be reconciled again.
  bool advance(Instant now);
  [[nodiscard]] bool active() const { return phase_ != Phase::idle; }
  // True while resources may run that the published configuration digests do not cover yet.
  [[nodiscard]] bool unpublished() const { return phase_ == Phase::starting || phase_ == Phase::undoing; }

 private:
  enum class Phase : std::uint8_t { idle, stopping, starting, undoing };
  struct Target {
    PoolIndex pool = 0;
    PoolPlan other;        // the plan that is not in force
    PoolChange change;     // from the active plan to `other`
    bool checked = false;  // a check of the removed storage has begun
  };

  [[nodiscard]] Refused obstacle() const;
  [[nodiscard]] Refused storage_obstacle() const;
  [[nodiscard]] Refused interruption() const;
  [[nodiscard]] bool ready_to_swap();
  [[nodiscard]] bool has_left(PoolIndex pool);
  bool follow_starts(Instant now);
  void retire(Instant now);
  void swap(Instant now);
  void finish(Instant now, const Refused& problem);
  void publish_digests(Instant now);
  [[nodiscard]] std::string text(PoolIndex pool, msg::ChangeObstacle obstacle, std::string_view detail = {}) const;

  const EngineState& view_;
  EngineConfig& config_;
  Outbox& out_;
  OwnershipStore& store_;
  InhibitionSet& inhibitions_;
  PartnerTracker& partner_;
  StandbyProbe& standby_;
  PoolDriver& driver_;
  Phase phase_ = Phase::idle;
  std::vector<Target> targets_;
  std::vector<PoolIndex> removed_;
  bool swapped_ = false;
  ChangePools request_;
  std::string problem_;  // why the change is being undone
};

}  // namespace hapair::agent
