// The sending half of a port. It takes the client's submissions, and posts them on the connection to the partner's
// memory. It runs in ccmd, or in the client's own process if the port is direct.
//
// Invariant: results come in the order of the submissions.
//   1. Submissions are taken in order, and the fabric completes operations in order.
//   2. A submission is refused only when no earlier one is outstanding.
// RDMA lets a write or message overtake an earlier read, so those wait until the reads have completed.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/time.h"
#include "ccm/fabric/port_fabric.h"
#include "ccm/ports/message_grants.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

enum class ConnectionNews : std::uint8_t { none, connected, not_connected };

class PortSender {
 public:
  // `control` begins with the PortChannel. Both outlive this.
  PortSender(std::span<std::byte> memory, std::span<std::byte> control) : memory_(memory), control_(control) {}

  // Connects once all operations of the previous connection have completed. `id` was added to `fabric`, and drop()
  // removes it.
  void connect(PortFabric& fabric, PortId id, std::uint32_t exposure, const PortToken& token);
  void drop(Instant now);
  [[nodiscard]] bool knows(PortId id) const { return (reach_ && reach_->id == id) || dropped_ == id; }
  ConnectionNews take(Instant now, const PortEvent& event);

  // Only submissions for this state of the port are posted, until forbid() or the end of the connection.
  void allow(std::uint32_t standing, std::uint32_t partner_rights) { allowed_ = Allowance{standing, partner_rights}; }
  void forbid() { allowed_.reset(); }
  // Passes on this end's grant, and takes at most `room` submissions.
  void work(Instant now, const MessageCredits& credits, std::size_t room);
  std::optional<PortCompletion> next_result();

  [[nodiscard]] bool has_results() const { return !results_.empty(); }
  [[nodiscard]] bool has_submissions() const { return load_shared(channel().submitted) != taken_; }
  // The client's operations that were taken, and whose result was not.
  [[nodiscard]] std::size_t unfinished() const {
    return outstanding_.size() - (grant_outstanding_ ? 1 : 0) + results_.size();
  }
  [[nodiscard]] bool awaits_fabric() const { return unfinished() > results_.size(); }
  // A timeout of the fabric is running.
  [[nodiscard]] bool busy() const { return !outstanding_.empty() || next_ || (reach_ && !reach_->up); }
  // The client has corrupted its ring.
  [[nodiscard]] bool broken() const { return broken_; }
  [[nodiscard]] const SenderTraffic& traffic() const { return traffic_; }

 private:
  struct Reach {
    PortFabric* fabric = nullptr;
    PortId id;
    std::uint32_t exposure = 0;
    PortToken token{};
    bool up = false;
    std::uint64_t partner_bytes = 0;
  };
  struct Allowance {
    std::uint32_t standing = 0;
    std::uint32_t rights = 0;
  };
  struct Outstanding {
    std::uint64_t id = 0;
    std::uint64_t bytes = 0;
    bool of_client = true;
    bool reads = false;
  };

  [[nodiscard]] PortChannel& channel() const { return *reinterpret_cast<PortChannel*>(control_.data()); }
  // Empty unless the range lies wholly within the memory or the staging area.
  [[nodiscard]] std::span<std::byte> local(std::uint64_t address, std::uint64_t bytes) const;
  void begin_connection(Instant now);
  void complete_oldest(FabricError error);
  void add_result(std::uint64_t id, PortResult result, FabricError error);
  void grant(Instant now, const MessageGrant& offered);
  void take_submissions(Instant now, const MessageCredits& credits, std::size_t room);
  // These return false if the submission, and all later ones, must wait.
  bool carry_out(Instant now, const PortSubmission& submission, const MessageCredits& credits);
  bool refuse(const PortSubmission& submission, PortResult result);
  bool send(Instant now, const PortSubmission& submission, const MessageCredits& credits);
  bool reach_memory(Instant now, const PortSubmission& submission, const MessageCredits& credits);

  std::span<std::byte> memory_;
  std::span<std::byte> control_;
  std::optional<Reach> reach_;
  std::optional<Reach> next_;
  std::optional<PortId> dropped_;  // its operations may still complete
  std::optional<Allowance> allowed_;
  FixedRing<Outstanding, PortFabric::kQueueDepth> outstanding_;
  FixedRing<PortCompletion, kSubmissionSlots> results_;
  SentMessages messages_;
  std::size_t reads_outstanding_ = 0;
  bool grant_outstanding_ = false;
  alignas(16) std::array<std::byte, sizeof(MessageHeader)> grant_message_{};
  std::uint32_t taken_ = 0;
  bool broken_ = false;
  SenderTraffic traffic_;
};

}  // namespace hapair::ccm
