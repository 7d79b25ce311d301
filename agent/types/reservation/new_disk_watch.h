// Notices when udev has named a new SCSI disk or multipath map, which may belong to a reserved pool.
#pragma once

#include <functional>
#include "agent/base/os/event_source.h"

namespace hapair::agent {

class NewDiskWatch {
 public:
  // `notify` is called from the loop, once for the disks that arrive together.
  NewDiskWatch(sd_event* loop, const Clock& clock, std::function<void()> notify);
  NewDiskWatch(const NewDiskWatch&) = delete;
  NewDiskWatch& operator=(const NewDiskWatch&) = delete;

  // The time since udev has added or removed a name.
  static Duration since_last_change();

 private:
  static int on_name(sd_event_source* source, const inotify_event* event, void* self);
  static int on_settled(sd_event_source* source, std::uint64_t, void* self);

  const Clock& clock_;
  std::function<void()> notify_;
  EventSource names_;
  EventSource settling_;
};

}  // namespace hapair::agent
