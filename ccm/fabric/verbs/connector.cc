#include "ccm/fabric/verbs/connector.h"

#include <poll.h>
#include <sched.h>

#include <algorithm>
#include <array>
#include <utility>

#include "ccm/fabric/verbs/worker_thread.h"

namespace hapair::ccm::verbs {
namespace {

constexpr int kDevicePollMs = 200;
constexpr int kBusyWaitMs = 2;
constexpr int kPriority = 5;  // below the heartbeat thread, above ordinary load
// Only repeated setup failures are reported, because one is normal when the partner abandons a request.
constexpr int kFailuresToReport = 3;
// Limits the events per loop iteration, so that a flood of requests cannot starve other work.
constexpr int kEventsPerTurn = 16;

}  // namespace

Connector::Connector(const VerbsSettings& settings, const Endpoint& local, const Endpoint& partner, const Pages& pages,
                     Exchange& exchange)
    : settings_(settings),
      local_(local),
      pages_(pages),
      exchange_(exchange),
      interface_(local),
      acceptor_(settings, local, partner, slow_, exchange),
      dialer_(settings, local, partner, slow_) {
  look_for_device(clock_.now());
  send_update();
  thread_ = start_worker_thread(&Connector::run, this);
  sched_param priority{};
  priority.sched_priority = kPriority;
  (void)::pthread_setschedparam(thread_, SCHED_FIFO, &priority);
}

Connector::~Connector() {
  closing_ = true;
  exchange_.to_connector.ring();
  ::pthread_join(thread_, nullptr);
  dialer_.end();
  acceptor_.close();
}

void* Connector::run(void* self) {
  auto& connector = *static_cast<Connector*>(self);
  while (!connector.closing_) {
    connector.wait();
    connector.turn();
  }
  return nullptr;
}

void Connector::wait() const {
  const bool room = slow_.has_room();
  std::array<pollfd, 4> fds{{{exchange_.to_connector.fd(), POLLIN, 0},
                             {channel_ && room ? channel_->fd : -1, POLLIN, 0},
                             {device_ ? device_->bindings().fd() : -1, POLLIN, 0},
                             {device_ ? device_->async_fd() : -1, POLLIN, 0}}};
  const bool busy = !room || !unsent_.empty() || dialer_.requesting() || acceptor_.has_waiting();
  const int idle_ms = device_ ? -1 : kDevicePollMs;
  (void)::poll(fds.data(), fds.size(), busy ? kBusyWaitMs : idle_ms);
}

void Connector::turn() {
  exchange_.to_connector.clear();
  const Instant now = clock_.now();
  follow_wanted();
  release_lost_device();
  look_for_device(now);
  take_async_events();
  take_cm_events(now);
  report(dialer_.check_request());
  acceptor_.decide(now);
  acceptor_.take_completions();
  if (const auto accepted = acceptor_.take_result()) note_setup(accepting_, *accepted ? "" : accepted->error());
  send_update();
}

void Connector::look_for_device(Instant now) {
  if (device_ || lost_device_ || now < next_device_poll_) return;
  next_device_poll_ = now + std::chrono::milliseconds(kDevicePollMs);
  const auto taken = open_device();
  if (taken || taken.error() == no_device_ || !unsent_.empty()) return;
  no_device_ = taken.error();
  unsent_.push_back({.kind = News::Kind::no_device, .text = ShortText(no_device_)});
}

std::expected<void, std::string> Connector::open_device() {
  if (!channel_) {
    auto channel = open_channel();
    if (!channel) return std::unexpected(channel.error());
    channel_ = std::move(*channel);
  }
  auto anchor = make_bound(*channel_, local_, Port::any, settings_.address);
  if (!anchor) return std::unexpected(anchor.error());
  auto listener = make_bound(*channel_, local_, Port::own, settings_.address);
  if (!listener) return std::unexpected(listener.error());
  auto device = Device::open(std::move(*anchor), pages_.status(), pages_.mailbox());
  if (!device) return std::unexpected(device.error());
  if (auto listening = acceptor_.listen(*device, std::move(*listener)); !listening) return listening;
  device_ = std::move(*device);
  ++devices_;
  no_device_.clear();
  exchange_.port_down = !device_->port_active();
  const ShortText name(::ibv_get_device_name(device_->context()->device));
  unsent_.push_back({.kind = News::Kind::device, .device = device_.get(), .text = name});
  return {};
}

void Connector::lose_device(const std::string& why) {
  if (!device_) return;
  lost_device_ = std::move(device_);
  no_device_ = why;
  unsent_.push_back({.kind = News::Kind::no_device, .text = ShortText(why)});
  attempt_ended_ = true;
  send_update();
  slow_.hold(false);
  acceptor_.close();
}

void Connector::release_lost_device() {
  if (!lost_device_ || exchange_.devices_released < devices_) return;
  dialer_.end();
  slow_.hold(false);
  slow_.release({.device = std::move(lost_device_), .removed = true});
}

void Connector::follow_wanted() {
  const std::uint64_t wanted = exchange_.wanted;
  if (wanted == attempt_) return;
  end_own();
  attempt_ = wanted;
  attempt_ended_ = false;
  if (wanted == 0) return;
  if (device_) exchange_.port_down = !device_->port_active();
  if (!link_up()) return report(std::unexpected(Dialer::Failure{FabricError::link_down}));
  slow_.hold(false);
  report(dialer_.begin(*channel_, device_));
}

void Connector::end_own() {
  if (!dialer_.active()) return;
  slow_.hold(device_ && !link_up());
  dialer_.end();
}

void Connector::take_cm_events(Instant now) {
  CmEvent event;
  for (int i = 0; i < kEventsPerTurn && channel_ && slow_.next_event(*channel_, event); ++i) {
    if (event.type == RDMA_CM_EVENT_DEVICE_REMOVAL) {
      lose_device("the RDMA device of " + settings_.address + " was removed");
    } else if (event.type == RDMA_CM_EVENT_ADDR_CHANGE && acceptor_.listens_on(event.id)) {
      // A bond has failed over, and its new port may belong to another device.
      lose_device(settings_.address + " has moved to another interface");
    } else if (!dialer_.owns(event.id)) {
      acceptor_.take(now, event);
    } else if (!attempt_ended_) {
      report(dialer_.take(event));
    }
  }
}

void Connector::take_async_events() {
  ibv_async_event event{};
  while (device_ && ::ibv_get_async_event(device_->context(), &event) == 0) {
    const ibv_event_type type = event.event_type;
    ::ibv_ack_async_event(&event);
    if (type == IBV_EVENT_DEVICE_FATAL) return lose_device("the RDMA device of " + settings_.address + " failed");
    if (type != IBV_EVENT_PORT_ERR && type != IBV_EVENT_PORT_ACTIVE) continue;
    exchange_.port_down = !device_->port_active();
    if (exchange_.port_down) report(std::unexpected(Dialer::Failure{FabricError::link_down}));
  }
}

void Connector::report(const Dialer::Progress& progress) {
  if (!progress || attempt_ == 0 || attempt_ended_) return;
  if (*progress) {
    unsent_.push_back(
        {.kind = News::Kind::established, .attempt = attempt_, .pair = dialer_.pair(), .answer = **progress});
    note_setup(dialing_, "");
  } else {
    const Dialer::Failure& failure = progress->error();
    attempt_ended_ = true;
    const FabricError error = link_up() ? failure.error : FabricError::link_down;
    unsent_.push_back({.kind = News::Kind::ended, .attempt = attempt_, .error = error});
    note_setup(dialing_, failure.call);
  }
  send_update();
}

void Connector::note_setup(Failures& failures, const std::string& failed_call) {
  failures.count = failed_call.empty() ? 0 : std::min(failures.count + 1, kFailuresToReport);
  failures.call = failures.count == kFailuresToReport ? failed_call : "";
  std::string trouble;
  if (!accepting_.call.empty()) trouble = "the partner's connection cannot be accepted (" + accepting_.call + ")";
  if (!dialing_.call.empty()) trouble = "no connection can be set up (" + dialing_.call + ")";
  if (trouble == setup_trouble_) return;
  setup_trouble_ = trouble;
  unsent_.push_back({.kind = News::Kind::setup_trouble, .text = ShortText(trouble)});
}

void Connector::send_update() {
  if (unsent_.empty()) return;
  while (!unsent_.empty() && exchange_.news.push(unsent_.front())) unsent_.pop_front();
  exchange_.to_heartbeat.ring();
}

}  // namespace hapair::ccm::verbs
