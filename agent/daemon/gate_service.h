// Keeps the packet gate on the node's interfaces, gives it the engine's deadlines, and tells the engine whether it
// covers the pools.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>

#include "agent/base/os/background_poll.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/proof/gate/gate_program.h"

namespace hapair::agent {

class GateService {
 public:
  // The references outlive this.
  GateService(sd_event* loop, const Clock& clock, const AgentConfig& config, std::function<void(const Event&)> step);

  // Call before the engine starts.
  void start();
  void close_at(const CloseGateAt& command);
  // Call before a new resource starts.
  void resources_replaced();
  // `disk` names storage of a pool that DRBD does not hold; empty if there is none.
  void set_unreplicated(std::string disk);

  // Why a configuration that suits the gate cannot use it; otherwise empty.
  [[nodiscard]] std::string problem() const;

 private:
  void open(std::optional<std::uint32_t> earlier);
  std::string attach();
  std::string attach_after_change(const std::stop_token& stop);
  void report();

  sd_event* loop_;
  const Clock& clock_;
  const AgentConfig& config_;
  std::function<void(const Event&)> step_;
  bool wanted_ = false;
  bool reported_ = false;
  std::string problem_;
  std::string unreplicated_;
  std::optional<CloseGateAt> command_;
  std::optional<GateProgram> gate_;
  Fd changes_;  // of links, addresses and filters
  Fd wakeup_;
  std::mutex attaching_;
  std::mutex mutex_;  // guards named_
  std::set<std::string> named_;
  std::optional<BackgroundPoll<std::string>> upkeep_;
};

}  // namespace hapair::agent
