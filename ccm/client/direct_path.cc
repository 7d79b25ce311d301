#include "ccm/client/direct_path.h"

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <utility>

namespace hapair::ccm {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(10);

}  // namespace

std::expected<std::unique_ptr<DirectPath>, std::string> DirectPath::make(OpenFabric open, int epoll) {
  std::unique_ptr<DirectPath> path(new DirectPath(open, epoll));
  path->timer_ = Fd(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK));
  if (!path->timer_.valid() || !add_to_epoll(epoll, path->timer_.get(), EPOLLIN))
    return std::unexpected(errno_text("a timer for the ports"));
  return path;
}

void DirectPath::run_timer(bool runs) {
  if (std::exchange(timer_runs_, runs) == runs) return;
  const timespec interval{0, runs ? kTick.count() : 0};
  const itimerspec setting{interval, interval};
  (void)::timerfd_settime(timer_.get(), 0, &setting, nullptr);
}

PortFabric* DirectPath::fabric_for(const ConnectionOrder& order) {
  if (order.rail >= fabrics_.size()) return nullptr;
  std::unique_ptr<PortFabric>& fabric = fabrics_.at(order.rail);
  if (fabric) return fabric.get();
  RailRoute route = order.route;
  route.retry_timeout_ns += kTick.count();  // the first tick may come at once
  fabric = open_(route);
  if (fabric && !add_to_epoll(epoll_, fabric->poll_fd(), EPOLLIN)) fabric.reset();
  return fabric.get();
}

void DirectPath::report(DirectPort& port, ConnectionNews news) {
  if (news == ConnectionNews::none) return;
  store_shared(news == ConnectionNews::connected ? port.channel().connected : port.channel().disconnected, port.order);
  kick_ = true;
}

bool DirectPath::take_kick() { return std::exchange(kick_, false); }

void DirectPath::follow_order(DirectPort& port) {
  DirectChannel& channel = port.channel();
  if (load_shared(channel.order_serial) == port.order) return;
  const auto order = sequence_read(channel.order_sequence, channel.order);
  if (!order || std::exchange(port.order, order->serial) == order->serial) return;
  port.sender.drop(now_);
  run_timer(true);
  if (order->exposure == 0) return;
  PortFabric* const fabric = fabric_for(*order);
  const PortId id(next_id_++);
  if (fabric == nullptr ||
      !fabric->add(id, {}, {.memory = {}, .local = {port.memory, port.control}, .protection = order->protection}))
    return report(port, ConnectionNews::not_connected);
  port.sender.connect(*fabric, id, order->exposure, order->token);
}

std::size_t DirectPath::take_events(PortFabric& fabric, bool completions_only) {
  now_ += Duration(1);  // a fabric looks at its descriptors once for each instant
  std::array<PortEvent, 16> events;
  std::size_t total = 0;
  for (std::size_t count = events.size(); count == events.size(); total += count) {
    count = completions_only ? fabric.poll_completions(now_, events) : fabric.poll(now_, events);
    for (const PortEvent& event : std::span(events).first(count)) {
      for (DirectPort& port : ports_) {
        if (port.sender.knows(event.port)) report(port, port.sender.take(now_, event));
      }
    }
  }
  return total;
}

void DirectPath::turn(std::span<const int> ready) {
  const auto is_ready = [&](int fd) { return std::ranges::find(ready, fd) != ready.end(); };
  const bool ticked = is_ready(timer_.get());
  if (ticked) {
    consume_event(timer_);
    now_ += kTick;
  }
  for (DirectPort& port : ports_) follow_order(port);
  for (const auto& fabric : fabrics_) {
    if (!fabric || (!ticked && !is_ready(fabric->poll_fd()))) continue;
    // The descriptor stays readable if the cheaper call leaves something.
    if (ticked || take_events(*fabric, true) == 0) (void)take_events(*fabric, false);
  }
  if (ticked) run_timer(std::ranges::any_of(ports_, [](const DirectPort& port) { return port.sender.busy(); }));
}

void DirectPath::poll() {
  for (const auto& fabric : fabrics_) {
    if (fabric) (void)take_events(*fabric, true);
  }
}

void DirectPath::post(DirectPort& port) {
  DirectChannel& channel = port.channel();
  port.credits = sequence_read(channel.credits_sequence, channel.credits).value_or(port.credits);
  port.sender.work(now_, port.credits, kSubmissionSlots);
  sequence_write(channel.traffic_sequence, channel.traffic, port.sender.traffic());
  if (port.sender.busy()) run_timer(true);
}

void DirectPath::close() {
  for (DirectPort& port : ports_) {
    port.order = load_shared(port.channel().order_serial);
    port.sender.drop(now_);
  }
  poll();
}

}  // namespace hapair::ccm
