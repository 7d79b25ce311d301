// Finds fence devices that would switch this node or a stranger off. Each node reads its own BMC through the kernel's
// IPMI driver, and tells its partner the system GUID. No call switches anything.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/proof/fencing/fence_monitor.h"

namespace hapair::agent {

// From the output of `ipmitool raw 0x06 0x37`, in a form that ignores the order of the bytes, on which firmware
// disagrees. Empty if it is no GUID, or a filler such as zeros.
std::string guid_in(std::string_view output);

class BmcCheck {
 public:
  // The references outlive this.
  BmcCheck(ProcessRunner& runner, FenceMonitor& monitor, TrustStore& store)
      : runner_(runner), monitor_(monitor), store_(store) {}

  // Call after the monitor has new devices.
  void configure();
  // Call about once a second. `partner_guid` is empty unless the partner is alive and has just reported one.
  void poll(Instant now, const std::string& partner_guid);

  // Repeats every reading at the next poll.
  void hurry();

  // The device can be compared, and has not been since it was configured.
  [[nodiscard]] bool unchecked(std::size_t index) const { return comparable(index) && !queries_[index].done; }
  [[nodiscard]] bool pending(std::size_t index) const {
    return unchecked(index) ||
           (comparable(index) && partner_alive_ && (queries_[index].running || queries_[index].due == Instant()));
  }
  [[nodiscard]] const std::string& own_guid() const { return own_guid_; }
  // The first attempt to read that has not ended.
  [[nodiscard]] bool reading_own_guid() const { return own_guid_query_.running && !own_guid_query_.done; }

 private:
  struct Query {
    std::unique_ptr<RunningProcess> running{};
    Instant due{};
    bool done = false;
  };

  [[nodiscard]] bool comparable(std::size_t index) const;
  void read_own_bmc(Instant now);
  void set_target(FenceDevice& device, DeviceTarget target);

  ProcessRunner& runner_;
  FenceMonitor& monitor_;
  TrustStore& store_;
  Query own_guid_query_;
  Query own_address_query_;
  std::vector<Query> queries_;  // by device
  std::string own_guid_;
  std::string own_address_;
  std::string partner_guid_;  // the last one
  bool partner_alive_ = false;
};

}  // namespace hapair::agent
