// Makes Corosync check its membership now, instead of waiting for the token timeout. It uses documented keys
// (cmap_keys(8)): `runtime.force_gather` makes this node ask every member, and those that do not answer within
// `totem.consensus` are dropped. That timeout is lowered for the check and restored afterwards. A needless check costs
// only a new ring, but it does drop a member that is stalled for longer than the lowered timeout.
//
// Meanwhile the cmap key `hapair-look.consensus` holds the original and the lowered timeout, in ms (the original is 0
// if it was unset). A restarted hapaird finds them there, and they vanish with Corosync. The timeout is restored only
// if it still has the lowered value.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class MembershipCheck {
 public:
  // Called from the loop. `output_text` is the error; empty on success.
  using Done = std::function<void(const std::string& output_text, Duration took)>;
  // Reports that the timeout could not be restored.
  using Trouble = std::function<void(const std::string& sentence)>;
  // All must outlive this. `after` is the delay before the timeout is restored, and between retries of that. `pause` is
  // the shortest time between two checks.
  struct Parts {
    sd_event* loop;
    const Clock* clock;
    ProcessRunner* runner;
    const PacemakerConfig* config;
    Duration after = std::chrono::seconds(3);
    Duration pause = std::chrono::seconds(5);
  };
  MembershipCheck(const Parts& parts, Done done, Trouble trouble);
  MembershipCheck(const MembershipCheck&) = delete;
  MembershipCheck& operator=(const MembershipCheck&) = delete;

  // Call when hapaird starts. Restores a timeout that an earlier hapaird left lowered.
  void take_up();
  // A request during a check is answered by that check.
  void look();

 private:
  using Answer = void (MembershipCheck::*)(const ProcessResult&);
  void ask(std::vector<std::string> arguments, Answer answer);
  void found(const ProcessResult& result);
  void noted(const ProcessResult& result);
  void lowered(const ProcessResult& result);
  void gather();
  void gathered(const ProcessResult& result);
  void end(const std::string& output_text);
  void put_back_later();
  static int on_put_back(sd_event_source* source, std::uint64_t when, void* context);
  static int on_refused(sd_event_source* source, void* context);
  void put_back(const ProcessResult& result);
  void was_put_back(const ProcessResult& result);
  void forget();
  void forgotten(const ProcessResult& result);

  Parts parts_;
  Done done_;
  Trouble trouble_;
  std::unique_ptr<RunningProcess> running_;
  EventSource timer_;
  bool looks_ = false;     // a check is in progress
  bool wanted_ = false;    // a check starts when the running program ends
  bool takes_up_ = false;  // only checking whether an earlier hapaird left the timeout lowered
  Instant began_;
  std::optional<Instant> checked_at_;
  EventSource refused_;
  struct Lowered {
    std::uint32_t before_ms = 0;
    std::uint32_t to_ms = 0;
  };
  std::optional<Lowered> lowered_;
  unsigned tries_ = 0;
};

}  // namespace hapair::agent
