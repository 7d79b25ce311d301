#include "agent/daemon/gate_service.h"

#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "agent/config/gate_cover.h"
#include "agent/proof/gate/gate_filters.h"
#include "agent/types/address/interface_poll.h"

namespace hapair::agent {

GateService::GateService(sd_event* loop, const Clock& clock, const AgentConfig& config,
                         std::function<void(const Event&)> step)
    : loop_(loop), clock_(clock), config_(config), step_(std::move(step)) {}

// A gate that an earlier configuration has left must stay closed until its lease is cancelled, and then be opened.
void GateService::start() {
  if (const std::optional<std::uint32_t> earlier = attached_gate()) open(earlier);
  resources_replaced();
  if (gate_) problem_ = attach();
  report();
}

void GateService::open(std::optional<std::uint32_t> earlier) {
  auto gate = GateProgram::load(earlier, clock_);
  problem_ = gate ? "its filter is not attached yet" : gate.error();
  if (!gate) return;
  gate_ = std::move(*gate);
  wakeup_ = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  changes_ = subscribe_to_changes(RTMGRP_TC);
  upkeep_.emplace(
      loop_,
      [this](const std::stop_token& stop) {
        return BackgroundPoll<std::string>::Round{attach_after_change(stop), std::chrono::milliseconds(10)};
      },
      [this](std::string problem) {
        problem_ = std::move(problem);
        report();
      });
}

std::string GateService::attach() {
  const std::lock_guard one_at_a_time(attaching_);
  std::unique_lock lock(mutex_);
  const std::set<std::string> named = named_;
  lock.unlock();
  return gate_ ? attach_gate(*gate_, named) : "";
}

// The messages only say that something has changed. The timeout repeats an attempt that has failed.
std::string GateService::attach_after_change(const std::stop_token& stop) {
  constexpr int kTimeoutMs = 2000;
  const std::stop_callback wake(stop, [this] { ::eventfd_write(wakeup_.get(), 1); });
  std::array<pollfd, 2> waits{{{wakeup_.get(), POLLIN, 0}, {changes_.get(), POLLIN, 0}}};
  ::poll(waits.data(), waits.size(), kTimeoutMs);
  eventfd_t count = 0;
  ::eventfd_read(wakeup_.get(), &count);
  while (::recv(changes_.get(), nullptr, 0, MSG_TRUNC) > 0) {
  }
  return stop.stop_requested() ? "hapaird is stopping" : attach();
}

void GateService::close_at(const CloseGateAt& command) {
  command_ = command;
  if (!gate_) return;
  std::vector<AddressBytes> addresses;
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if ((command.pools >> i & 1U) == 0) continue;
    for (const std::string& address : gated_addresses(config_.pools[i])) addresses.push_back(parse_address(address));
  }
  gate_->close_at(addresses, command.until);
}

// This runs amid the engine's commands, so the next round reports to the engine.
void GateService::resources_replaced() {
  wanted_ = uses_gate(config_);
  if (wanted_ && !gate_) open(attached_gate());
  if (!gate_) return;
  if (command_) close_at(*command_);
  const std::lock_guard lock(mutex_);
  for (const PoolConfig& pool : config_.pools) {
    for (const ResourceConfig& resource : pool.resources) named_.insert(resource.parameter("nic"));
  }
  ::eventfd_write(wakeup_.get(), 1);
}

void GateService::set_unreplicated(std::string disk) {
  unreplicated_ = std::move(disk);
  report();
}

std::string GateService::problem() const { return !wanted_ ? "" : problem_.empty() ? unreplicated_ : problem_; }

void GateService::report() {
  const bool covers = gate_ && problem_.empty() && unreplicated_.empty();
  if (std::exchange(reported_, covers) != covers) step_(GateSeen{covers});
}

}  // namespace hapair::agent
