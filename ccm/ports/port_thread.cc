#include "ccm/ports/port_thread.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include "ccm/base/small_thread.h"

namespace hapair::ccm {
namespace {

// The fabrics check their timeouts only when polled.
constexpr int kPollMs = 10;
constexpr int kRestingPollMs = 200;  // while ports are open but no timeout is running
constexpr int kIdlePollMs = 1000;
constexpr Duration kTrafficEvery = std::chrono::milliseconds(100);

}  // namespace

PortThread::PortThread(std::vector<std::unique_ptr<PortFabric>> fabrics, const Clock& clock)
    : fabrics_(std::move(fabrics)), clock_(&clock) {}

void PortThread::stop() {
  if (!thread_) return;
  ended_ = true;
  raise_event(command_event_);
  ::pthread_join(*std::exchange(thread_, std::nullopt), nullptr);
}

std::expected<void, std::string> PortThread::start() {
  epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  command_event_ = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  update_event_ = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!epoll_.valid() || !command_event_.valid() || !update_event_.valid()) {
    return std::unexpected(errno_text("epoll or eventfd"));
  }
  std::vector<PortFabric*> fabrics;
  for (const auto& fabric : fabrics_) {
    fabrics.push_back(fabric.get());
    if (fabric->poll_fd() >= 0 && !add_to_epoll(epoll_.get(), fabric->poll_fd(), EPOLLIN))
      return std::unexpected(errno_text("epoll_ctl"));
  }
  if (!add_to_epoll(epoll_.get(), command_event_.get(), EPOLLIN | EPOLLET))
    return std::unexpected(errno_text("epoll_ctl"));
  host_.emplace(fabrics, random_, epoll_.get());
  if (auto started = allocator_.start(); !started) return started;
  const auto thread = start_small_thread(&PortThread::run, this);
  if (!thread) return std::unexpected(thread.error());
  thread_ = *thread;
  return {};
}

// ---- the CCM's side ----------------------------------------------------------------------------------------------

bool PortThread::give(const PortCommand& command) {
  const bool given = commands_.push(command);
  raise_event(command_event_);
  return given;
}

bool PortThread::take(PortNews& into) { return news_.pop(into); }

void PortThread::acknowledge_updates() const { consume_event(update_event_); }

PortTraffic PortThread::traffic(PortRef port) const {
  const SharedTraffic& shared = traffic_.at(port.slot).at(port.index);
  return {{shared.operations, shared.failed, shared.refused, shared.bytes}, shared.messages};
}

// ---- the thread --------------------------------------------------------------------------------------------------

void* PortThread::run(void* self) {
  static_cast<PortThread*>(self)->run_until_ended();
  return nullptr;
}

void PortThread::run_until_ended() {
  while (!ended_) {
    const Instant now = clock_->now();
    take_commands(now);
    take_allocations();
    host_->turn(now);
    for (auto& port : host_->take_retired()) allocator_.free(std::move(port));
    post_update();
    show_traffic(now);
    wait();
  }
  host_->close_all(clock_->now());  // before the ports' memory and then the fabrics are destroyed
}

void PortThread::take_commands(Instant now) {
  PortCommand command;
  while (commands_.pop(command)) {
    if (command.kind == PortCommand::Kind::create) {
      allocating_.at(command.port.slot) = command.life;
      allocator_.allocate(command);
      continue;
    }
    if (command.kind == PortCommand::Kind::destroy) allocating_.at(command.port.slot) = 0;
    host_->carry_out(now, command);
  }
}

void PortThread::take_allocations() {
  while (auto result = allocator_.take()) {
    if (allocating_.at(result->command.port.slot) == result->command.life) {
      host_->create(result->command, std::move(result->allocation));
    } else {
      allocator_.free(std::make_shared<PortAllocation>(std::move(result->allocation)));
    }
  }
}

void PortThread::post_update() {
  bool any = false;
  while (true) {
    if (!unsent_) unsent_ = host_->next_update();
    if (!unsent_ || !news_.push(*unsent_)) break;
    unsent_.reset();
    any = true;
  }
  if (any) raise_event(update_event_);
}

void PortThread::show_traffic(Instant now) {
  if (now < next_traffic_) return;
  next_traffic_ = now + kTrafficEvery;
  for (std::size_t i = 0; i < fabrics_.size(); ++i) {
    turned_away_.at(i).store(fabrics_[i]->counters().total(), std::memory_order_relaxed);
  }
  for (std::uint8_t slot = 0; slot < kMaxClients; ++slot) {
    for (std::uint8_t index = 0; index < kMaxClientPorts; ++index) {
      const PortTraffic now_at = host_->traffic({slot, index});
      SharedTraffic& shared = traffic_.at(slot).at(index);
      shared.operations.store(now_at.operations, std::memory_order_relaxed);
      shared.failed.store(now_at.failed, std::memory_order_relaxed);
      shared.refused.store(now_at.refused, std::memory_order_relaxed);
      shared.bytes.store(now_at.bytes, std::memory_order_relaxed);
      shared.messages.store(now_at.messages, std::memory_order_relaxed);
    }
  }
}

void PortThread::wait() {
  std::array<epoll_event, 16> events{};
  const bool resting = quiet_ && !host_->waiting();
  const int patience_ms = unsent_ ? kPollMs : host_->idle() ? kIdlePollMs : resting ? kRestingPollMs : kPollMs;
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), patience_ms);
  quiet_ = count == 0;
}

}  // namespace hapair::ccm
