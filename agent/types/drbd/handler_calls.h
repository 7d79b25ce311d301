// The running fence-peer handlers of one DRBD resource. Each waits on its own named pipe for its exit status
// (resource-agents/drbd), so it outlasts a restart of hapaird.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include "agent/core/model/copy_state.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

inline constexpr const char* kDrbdFolder = "/run/hapair-drbd";

class HandlerCalls {
 public:
  HandlerCalls(std::string folder, const std::string& resource)
      : folder_(std::move(folder)), prefix_(resource + ".call.") {}

  // From the kernel's events, which have then shown every earlier connection.
  void on_called() { ++announced_; }
  void on_ended();
  // Returns true if it finds a new call without a matching event. A connection event may then be missing too.
  bool scan(Instant now);
  // Does nothing if another call has come since.
  void answer(std::uint64_t number, HoldAnswer answer);

  // Of the latest call; 0 before the first.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] bool any() const { return !pipes_.empty(); }
  [[nodiscard]] bool expected() const { return announced_ > 0 || unannounced_since_; }

 private:
  std::string folder_;
  std::string prefix_;
  std::map<std::string, Fd> pipes_;
  std::uint64_t number_ = 0;
  int announced_ = 0;  // calls whose pipe has not been seen
  int taken_ = 0;      // announced calls whose end has not been announced
  std::optional<Instant> unannounced_since_;
};

}  // namespace hapair::agent
