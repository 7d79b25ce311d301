// Tracks a reset of the partner that the cluster requested (resource-agents/fence_hapair), from the order to the proof.
// Pure.
//
// The usual proof is PoisonProgress::rebooted for an accepted order: the addressed boot acknowledged the order, and an
// authenticated page then showed a new boot ID. An acknowledgement alone proves nothing, and neither does silence. A
// reboot before the order was accepted may not be the one that the cluster wants.
//
// The other proof is that only ccmd has run in the partner's current boot. Whatever the cluster wants stopped must
// then have run in an earlier boot.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/proof/fencing/poisoner.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PartnerFence {
 public:
  enum class State : std::uint8_t {
    none,
    ordered,  // the partner's ccmd has not answered yet
    taken,    // the partner is resetting; waiting for its new boot ID
    done,
    failed,  // see reason()
  };

  explicit PartnerFence(const NodeName& partner) : partner_(partner) {}

  // Replaces any fence in progress. The new fence fails at `until`.
  void begin(Instant until);
  // Call when the partner is seen in its initramfs or crash kernel. Returns true if that completes the fence.
  bool find_over();
  // These return true if the state changed. A finished fence does not change.
  bool hear(const PoisonUpdate& news);
  bool expire(Instant now);

  [[nodiscard]] State state() const { return state_; }
  // Counts the fences from 1; 0: none yet.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] Instant until() const { return until_; }
  // Set for `done` and `failed`.
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  [[nodiscard]] bool under_way() const { return state_ == State::ordered || state_ == State::taken; }
  bool become(State state, std::string reason);

  NodeName partner_;
  State state_ = State::none;
  std::uint64_t number_ = 0;
  Instant until_;
  std::string reason_;
};
std::string_view text_of(PartnerFence::State state);

}  // namespace hapair::agent
