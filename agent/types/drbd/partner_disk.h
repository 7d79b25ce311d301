// Remembers the last state that DRBD has shown for the partner's disk. DRBD itself forgets it when the link ends.
//
// DRBD acknowledges a write without the partner's disk only after it has shown that disk as failed, outdated or
// inconsistent. So a disk that was last shown as up to date has every acknowledged write. This needs every change in
// order, which /proc/drbd does not give.
#pragma once

#include "agent/types/drbd/drbd_events.h"

namespace hapair::agent {

class PartnerDisk {
 public:
  void on_event(const DrbdEvent& event) {
    if (!event.disk.empty()) {
      own_unusable_ = event.disk == "Diskless" || event.disk == "Failed" || event.disk == "Inconsistent" ||
                      event.disk == "Outdated";
    }
    if (!event.peer_disk.empty() && event.peer_disk != "DUnknown") up_to_date_ = event.peer_disk == "UpToDate";
  }
  // Events were missed, or `drbdadm resume-io` has let this node write without telling DRBD about the partner.
  void forget() { up_to_date_ = false; }

  // It has every write, and this node's disk is unusable. The second part shows that no earlier event is still unread.
  [[nodiscard]] bool has_only_copy() const { return up_to_date_ && own_unusable_; }

 private:
  bool up_to_date_ = false;
  bool own_unusable_ = false;
};

}  // namespace hapair::agent
