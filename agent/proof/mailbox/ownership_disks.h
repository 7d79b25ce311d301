// Runs each pool's ballots on the voting mailbox disks (agent/core/arbiter/ownership_ballot.h),
// with one thread per disk. The caller chooses the proposals and interprets the results.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/model/model.h"
#include "agent/proof/mailbox/ownership_disk.h"
#include "ccm/base/time.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/mailbox_disk.h"

namespace hapair::agent {

struct OwnershipDisksSettings {
  std::vector<std::string> devices;  // one or three (deciding_disks), in the order of the configuration
  ccm::DiskPair of;
  std::vector<PoolName> pools;  // in the order of the configuration; at most kMaxPools. The node slot follows them.
  ccm::Key pair_key;
  std::uint64_t run_id = 0;  // identifies this run: random, never 0
  Duration disk_deadline{};
  // a proposal's timeout: several disk deadlines, because a ballot accesses each disk several times
  Duration wait_limit{};
  Duration backoff{};       // several times what a ballot takes
  std::string lock_folder;  // see OwnershipDiskSettings
};

class OwnershipDisks {
 public:
  // Called from the loop, never from within a call to this object.
  struct Events {
    std::function<void(PoolIndex, const BallotOutcome&)> outcome;
    std::function<void()> seen;  // a disk was read, so areas() may have changed
  };
  OwnershipDisks(sd_event* loop, const OwnershipDisksSettings& settings, Events events);
  OwnershipDisks(const OwnershipDisks&) = delete;
  OwnershipDisks& operator=(const OwnershipDisks&) = delete;
  ~OwnershipDisks();

  // See OwnershipBallot::begin(). Must not be called while busy().
  void begin(PoolIndex pool, const std::optional<Proposal>& proposal);
  [[nodiscard]] bool busy(PoolIndex pool) const;
  // Reads the pool's slots on each disk that has no such read pending.
  void look(PoolIndex pool);
  [[nodiscard]] const ccm::OwnershipDecision& decided(PoolIndex pool) const;
  // For each disk, in order; see OwnershipDisk::area().
  [[nodiscard]] std::vector<std::optional<ccm::DiskAreaId>> areas() const;
  // Why disks are unusable.
  [[nodiscard]] std::vector<std::string> troubles() const;

 private:
  struct Pool {
    OwnershipBallot ballot;
    std::array<bool, ccm::kMaxOwnershipDisks> looking{};  // a read is pending on that disk
    std::optional<BallotOutcome> outcome;                 // delivered in the loop's next iteration
  };
  void answered(std::size_t disk, const DiskAnswer& answer);
  void carry_out(PoolIndex pool, const BallotOutput& out);
  void watch_deadlines();
  void report_outcomes();
  static int on_deadline(sd_event_source* source, std::uint64_t at, void* context);
  static int on_outcomes(sd_event_source* source, void* context);

  sd_event* loop_;
  Events events_;
  std::vector<Pool> pools_;
  std::vector<std::unique_ptr<OwnershipDisk>> disks_;
  EventSource timer_;
  EventSource outcomes_;
};

}  // namespace hapair::agent
