// Carries heartbeats over a mailbox disk (ccm/wire/mailbox_disk.h). A separate thread writes this node's block and
// reads the partner's through a DiskProcess, because a disk can block for ever. The loop never waits: while the thread
// is busy, sends fail and nothing arrives.
#pragma once

#include <array>
#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "ccm/base/time.h"
#include "ccm/network/beat_carrier.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/mailbox_disk.h"
#include "ccm/wire/notice.h"

namespace hapair::ccm {

class DiskCarrier final : public BeatCarrier {
 public:
  // Returns at once. The thread opens the disk, and retries a second after each error. It reads the partner's block
  // after each write. Fails only if the thread or the process cannot be created.
  static std::expected<std::unique_ptr<DiskCarrier>, std::string> open(const std::string& device, const DiskPair& of);
  ~DiskCarrier() override;  // does not wait for a disk that does not answer
  DiskCarrier(const DiskCarrier&) = delete;
  DiskCarrier& operator=(const DiskCarrier&) = delete;

  bool send(std::span<const std::byte> datagram) override;
  std::span<const Datagram> receive() override;
  // ETIMEDOUT while the disk does not answer.
  [[nodiscard]] int error() const override;
  // Why the disk was rejected as not this pair's, if it was. Nothing is written to such a disk.
  [[nodiscard]] std::optional<DiskError> refused() const;

 private:
  struct Shared;
  explicit DiskCarrier(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

  std::shared_ptr<Shared> shared_;  // the thread may outlive this object in a blocked call
  DiskBlock came_{};
  Datagram datagram_;
  int unwritten_ = 0;  // consecutive heartbeats that found the thread busy
};

}  // namespace hapair::ccm
