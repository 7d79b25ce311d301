// Repeats each pool's readiness check in the background, and keeps the results. Between their rehearsals, the pools
// that were ready share one check. If that finds anything or is slow, each pool gets its own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/model.h"
#include "agent/health/readiness/readiness_call.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ReadinessWatch {
 public:
  // The references outlive this. `program` is hapaird. `changed` is called from the loop.
  ReadinessWatch(const Clock& clock, ProcessRunner& runner, std::string program, std::function<void()> changed);

  // A pool whose needs are the same keeps its result.
  void configure(const std::vector<PoolConfig>& pools);
  // What the partner has found that the pool needs. It is checked with the rest.
  void set_reported(PoolIndex index, std::vector<Need> needs, OwnerFacts owners);
  void set_served(PoolIndex index, bool served);
  // Starts the checks that are due. Call every second.
  void poll();
  void hurry();

  [[nodiscard]] const std::vector<ReadinessGap>& gaps(PoolIndex pool) const { return pools_.at(pool).gaps; }
  // Empty unless this node serves the pool.
  [[nodiscard]] const OwnerFacts& facts(PoolIndex pool) const { return pools_.at(pool).facts; }
  // A bit for each pool that cannot start.
  [[nodiscard]] std::uint16_t unready() const;
  [[nodiscard]] bool all_checked() const;

 private:
  struct Pool {
    std::vector<Need> needs;
    std::string resources{};  // from rehearsal_input()
    std::vector<Need> reported{};
    OwnerFacts owners{};
    OwnerFacts facts{};
    Instant served_since = Instant::max();
    Instant rehearsal_due{};
    std::vector<ReadinessGap> gaps{};
    bool checked = false;
    bool suspect = false;  // the last check found a gap that a second one must confirm
    Instant due{};
    Instant began{};
    int blocked_group = 0;  // the process group of a check that hangs in the kernel
    std::unique_ptr<RunningProcess> running{};
    bool in_shared_check = false;

    [[nodiscard]] std::vector<Need> all_needs() const;
    [[nodiscard]] bool can_share(Instant now) const;
    // Also if a check is running now.
    void ask_again() { due = rehearsal_due = {}; }
  };

  struct SharedCheck {
    Instant began{};
    Instant allowed_from{};
    int blocked_group = 0;
    std::unique_ptr<RunningProcess> running{};
  };

  // Starts the shared check if it may run. Returns whether a pool that is due should wait for it.
  bool awaits_shared_check();
  void on_shared_result(const ProcessResult& result);
  void on_result(PoolIndex index, bool rehearsed, const ProcessResult& result);

  const Clock& clock_;
  ProcessRunner& runner_;
  std::string program_;
  std::function<void()> changed_;
  std::vector<Pool> pools_;
  SharedCheck shared_;
};

}  // namespace hapair::agent
