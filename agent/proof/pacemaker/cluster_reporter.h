// Reports the partner's failure to the cluster through documented interfaces: a Corosync membership check
// (MembershipCheck), `stonith_admin --reboot` to fence it, and `stonith_admin --confirm` to declare it down.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/proof/pacemaker/membership_check.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

class ClusterReporter {
 public:
  using Done = std::function<void(const ClusterReported&)>;
  // The pointers in `parts` must outlive this. `done` is called for the membership check, if configured, and again for
  // the stonith_admin request unless a later request has replaced it.
  ClusterReporter(const MembershipCheck::Parts& parts, const NodeName& partner, Done done,
                  MembershipCheck::Trouble trouble);
  // Call when hapaird starts.
  void take_up();
  // A later request replaces the current one. The membership check comes first, because Pacemaker's messages are
  // blocked while Corosync waits for its token.
  void tell(ClusterNotice word);
  // Cancels a pending "down" report, because the partner may be a member again.
  void take_back_down();

 private:
  void looked(const std::string& output_text, Duration took);
  void say(ClusterNotice word);
  void answered(ClusterNotice word, const ProcessResult& result);

  ProcessRunner* runner_;
  const PacemakerConfig* config_;
  std::string node_;
  Done done_;
  MembershipCheck look_;
  std::optional<ClusterNotice> word_;  // to be sent after the membership check
  std::unique_ptr<RunningProcess> running_;
  ClusterNotice said_ = ClusterNotice::look;  // the request that running_ is sending
};

}  // namespace hapair::agent
