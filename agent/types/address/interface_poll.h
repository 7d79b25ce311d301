// Reads this node's network interfaces when they change. It uses a separate thread, because the kernel answers only
// when no driver holds the netlink lock, and a failing adapter can hold that for seconds.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/types/address/service_links.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

std::optional<std::vector<Interface>> read_interfaces();
// A socket that receives a message for each change of a link or an address. Invalid if the kernel refuses.
Fd subscribe_to_changes(std::uint32_t more_groups = 0);

class InterfacePoll {
 public:
  // Called from the loop with the first answer, and after each change.
  using Changed = std::function<void(std::vector<Interface>)>;

  InterfacePoll(sd_event* loop, Changed changed);
  InterfacePoll(const InterfacePoll&) = delete;
  InterfacePoll& operator=(const InterfacePoll&) = delete;
  ~InterfacePoll();

 private:
  void work();
  static int on_update(sd_event_source* source, int fd, std::uint32_t events, void* context);

  Changed changed_;
  Fd news_;  // eventfd, from the thread to the loop
  Fd stop_;  // eventfd, from the loop to the thread
  EventSource source_;

  std::mutex mutex_;  // guards what follows
  std::vector<Interface> latest_;

  std::thread thread_;
};

}  // namespace hapair::agent
