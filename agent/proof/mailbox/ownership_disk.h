// One voting mailbox disk. A separate thread reads and writes its slots through a DiskProcess, because a disk can block
// forever. The loop never waits.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/model/model.h"
#include "ccm/base/time.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/mailbox_disk.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

struct OwnershipDiskSettings {
  std::string device;
  std::uint8_t place = 0;  // its index among the voting disks
  std::uint8_t disks = 0;  // the number of voting disks
  ccm::DiskPair of;
  std::vector<PoolName> pools;
  ccm::Key key;         // for the slots' MACs
  Duration deadline{};  // after this long without an answer, the disk counts as silent until it answers
  // Holds a lock file for each place. It stays locked while a request may be in the kernel, even after hapaird has
  // ended, and the next hapaird does not use the disk until then (R6 in agent/core/arbiter/ownership_ballot.h).
  std::string lock_folder;
};

struct DiskJob {
  enum class Kind : std::uint8_t { write, read, look };  // a `look` is a read outside any ballot
  Kind kind = Kind::look;
  PoolIndex pool = 0;
  std::uint64_t round = 0;    // the ballot's round number
  ccm::OwnershipSlot slot{};  // what is to be written
};
struct DiskAnswer {
  DiskJob job;
  int error = 0;  // errno; ETIMEDOUT: no answer; ENOTUNIQ: not this pair's disk, nothing was written
  Instant began;  // for a read: taken before the first request to the disk
  DiskObservation observed;
};

class OwnershipDisk {
 public:
  using OnAnswer = std::function<void(const DiskAnswer&)>;
  // The thread opens the disk, and reopens it a second after each error. `on_answer` is called from the loop.
  OwnershipDisk(sd_event* loop, const OwnershipDiskSettings& settings, OnAnswer on_answer);
  ~OwnershipDisk();  // does not wait for a hung disk
  OwnershipDisk(const OwnershipDisk&) = delete;
  OwnershipDisk& operator=(const OwnershipDisk&) = delete;

  // Never blocks, and answers each job once. Jobs for a silent disk fail without being issued. No request starts while
  // another may be in the kernel, so writes happen in order.
  void ask(const DiskJob& job);

  // Why the disk is unusable, with the remedy; otherwise empty.
  [[nodiscard]] std::string trouble() const;
  // The mailbox area's ID, from the last read of the disk's header; empty before the first read.
  [[nodiscard]] const std::optional<ccm::DiskAreaId>& area() const { return area_; }

 private:
  struct Shared;
  static int on_answers(sd_event_source* source, int fd, std::uint32_t events, void* context);
  static int on_deadline(sd_event_source* source, std::uint64_t at, void* context);
  void take(const DiskAnswer& answer, bool without_disk);
  void note_slots(const DiskAnswer& answer);
  [[nodiscard]] std::optional<PoolName> pool_with(SlotObservation::State state) const;
  void watch_deadline();

  std::string device_;
  Duration deadline_;
  OnAnswer on_answer_;
  std::shared_ptr<Shared> shared_;  // shared with the thread, which may outlive this while it is blocked
  std::deque<DiskJob> out_;         // unanswered jobs
  bool silent_ = false;             // the disk missed its deadline; set until the blocked request ends
  int error_ = 0;                   // the errno of the disk's last answer
  std::optional<ccm::DiskError> refused_;
  std::optional<ccm::DiskAreaId> area_;
  bool recreated_ = false;                              // the area ID has changed, so both nodes' slots are gone
  std::vector<std::optional<DiskObservation>> sights_;  // the latest read of each pool's slots
  EventSource answers_;
  EventSource timer_;
};

}  // namespace hapair::agent
