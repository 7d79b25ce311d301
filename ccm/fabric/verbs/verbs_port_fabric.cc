#include "ccm/fabric/verbs/verbs_port_fabric.h"

#include <sys/epoll.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/fabric/port_book.h"
#include "ccm/fabric/verbs/worker_thread.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {
namespace {

using verbs::CmEvent;
using verbs::PortDevice;
using verbs::PortEnd;

constexpr Duration kDevicePollInterval = std::chrono::milliseconds(200);
constexpr Duration kLinkCheckEvery = std::chrono::milliseconds(20);
constexpr int kBacklog = 64;

}  // namespace

VerbsPortFabric::VerbsPortFabric(VerbsSettings settings) : settings_(std::move(settings)) {
  if (!settings_.direct) verbs::share_one_heap();
}

VerbsPortFabric::~VerbsPortFabric() {
  for (auto& port : ports_) port.reset();
  if (listener_) slow_.release({.id = std::move(listener_)});
}

std::expected<void, std::string> VerbsPortFabric::open() {
  HAPAIR_CHECK(!epoll_.valid(), "a fabric is opened once");
  const auto local = Endpoint::make(settings_.address, settings_.service_port);
  const auto partner = Endpoint::make(settings_.partner_address, settings_.service_port);
  if (!local) return std::unexpected(local.error());
  if (!partner) return std::unexpected(partner.error());
  local_ = *local;
  partner_ = *partner;
  interface_.emplace(*local_);
  epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  if (!epoll_.valid()) return std::unexpected(errno_text("epoll_create1"));
  if (auto taken = open_device(); !taken) trouble_ = taken.error();
  poll_link();
  return {};
}

RailRoute VerbsPortFabric::route() const {
  RailRoute route{.retry_timeout_ns = settings_.retry_timeout.count(),
                  .service_port = settings_.service_port,
                  .fabric = RailRoute::Fabric::verbs,
                  .ack_timeout_exponent = settings_.ack_timeout_exponent,
                  .retry_count = settings_.retry_count,
                  .traffic_class = settings_.traffic_class};
  put_name(route.address, settings_.address);
  put_name(route.partner_address, settings_.partner_address);
  return route;
}

// ---- the device --------------------------------------------------------------------------------------------------

void VerbsPortFabric::watch(int fd) const {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.fd = fd;
  (void)::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
}

std::expected<void, std::string> VerbsPortFabric::open_device() {
  if (!channel_) {
    auto channel = verbs::open_channel();
    if (!channel) return std::unexpected(channel.error());
    channel_ = std::move(*channel);
    watch(channel_->fd);
  }
  auto anchor = verbs::make_bound(*channel_, *local_, verbs::Port::any, settings_.address);
  if (!anchor) return std::unexpected(anchor.error());
  auto device = PortDevice::open(std::move(*anchor));
  if (!device) return std::unexpected(device.error());
  for (auto& port : ports_) {
    if (!port || port->removed()) continue;
    if (auto attached = port->attach(*device); !attached) return std::unexpected(attached.error());
  }
  if (!settings_.direct) {
    if (auto listening = listen(**device); !listening) return listening;
  }
  device_ = std::move(*device);
  watch(device_->channel->fd);
  trouble_.clear();
  return {};
}

std::expected<void, std::string> VerbsPortFabric::listen(const PortDevice& device) {
  auto listener = verbs::make_bound(*channel_, *local_, verbs::Port::own, settings_.address);
  if (!listener) return std::unexpected(listener.error());
  if ((*listener)->verbs != device.context()) return std::unexpected("the RDMA device changed during setup");
  if (auto listening = verbs::listen(**listener, kBacklog, settings_.traffic_class); !listening) return listening;
  if (device.iwarp) tcp_port_ = verbs::reserve_tcp_port(*local_);
  listener_ = std::move(*listener);
  return {};
}

void VerbsPortFabric::lose_device(const std::string& why) {
  slow_.hold(false);
  for (auto& port : ports_) {
    if (port) port->detach();
  }
  if (listener_) slow_.release({.id = std::move(listener_)});
  tcp_port_.reset();
  if (device_) {
    (void)::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, device_->channel->fd, nullptr);
    slow_.release({.device = std::move(device_), .removed = true});
  }
  trouble_ = why;
}

void VerbsPortFabric::look_for_device(Instant now) {
  if (device_ || now < next_device_poll_) return;
  next_device_poll_ = now + kDevicePollInterval;
  if (auto taken = open_device(); !taken) {
    trouble_ = taken.error();
    for (auto& port : ports_) {
      if (port) port->detach();
    }
  }
}

// ---- ports -------------------------------------------------------------------------------------------------------

PortEnd* VerbsPortFabric::find(PortId port) {
  for (auto& one : ports_) {
    if (one && !one->removed() && one->id() == port) return one.get();
  }
  return nullptr;
}

PortEnd::Way VerbsPortFabric::way() {
  return {device_ ? channel_.get() : nullptr,
          *local_,
          *partner_,
          settings_.retry_timeout,
          settings_.ack_timeout_exponent,
          settings_.retry_count,
          settings_.traffic_class,
          link_up_};
}

std::expected<void, std::string> VerbsPortFabric::add(PortId port, const PortToken& own_token,
                                                      const PortExposure& exposure) {
  HAPAIR_CHECK(find(port) == nullptr, "a port is added once");
  if (exposure.protection == PortProtection::encrypted) return std::unexpected("verbs cannot encrypt a port");
  if (exposure.memory.size() > std::numeric_limits<std::uint32_t>::max()) {
    return std::unexpected("a port must expose less than 4 GiB over verbs; this one requests " +
                           std::to_string(exposure.memory.size()) + " bytes");
  }
  const auto free = std::ranges::find_if(ports_, [](const auto& one) { return !one; });
  if (free == ports_.end()) return std::unexpected("all " + std::to_string(kMaxPorts) + " ports are in use");
  auto made = std::make_unique<PortEnd>(port, own_token, exposure, *interface_, slow_);
  if (device_) {
    if (auto attached = made->attach(device_); !attached) return attached;
  }
  *free = std::move(made);
  return {};
}

void VerbsPortFabric::remove(Instant /*now*/, PortId port) {
  if (PortEnd* one = find(port)) one->remove();
}

void VerbsPortFabric::connect(Instant now, PortId port, const PortToken& partner_token) {
  PortEnd* one = find(port);
  HAPAIR_CHECK(one != nullptr && epoll_.valid(), "a port is added before it is connected");
  poll_link();
  one->connect(now, partner_token, way());
}

void VerbsPortFabric::drop(Instant /*now*/, PortId port) {
  if (PortEnd* one = find(port)) one->drop();
}

bool VerbsPortFabric::post_write(Instant now, PortId port, OperationId id, std::uint64_t offset,
                                 std::span<const std::byte> from) {
  PortEnd* one = find(port);
  return one != nullptr && one->post_write(now, id, offset, from);
}

bool VerbsPortFabric::post_read(Instant now, PortId port, OperationId id, std::uint64_t offset,
                                std::span<std::byte> into) {
  PortEnd* one = find(port);
  return one != nullptr && one->post_read(now, id, offset, into);
}

bool VerbsPortFabric::post_send(Instant now, PortId port, OperationId id, std::span<const std::byte> message) {
  PortEnd* one = find(port);
  return one != nullptr && one->post_send(now, id, message);
}

bool VerbsPortFabric::post_receive(PortId port, OperationId id, std::span<std::byte> into) {
  PortEnd* one = find(port);
  return one != nullptr && one->post_receive(id, into);
}

// ---- events ------------------------------------------------------------------------------------------------------

void VerbsPortFabric::take_cm_events(Instant now) {
  CmEvent event;
  while (slow_.next_event(*channel_, event)) {
    if (event.type == RDMA_CM_EVENT_DEVICE_REMOVAL) {
      return lose_device("the RDMA device of " + settings_.address + " was removed");
    }
    if (event.type == RDMA_CM_EVENT_ADDR_CHANGE && device_ &&
        event.id == (settings_.direct ? device_->anchor : listener_).get()) {
      return lose_device(settings_.address + " has moved to another interface");
    }
    if (event.type == RDMA_CM_EVENT_CONNECT_REQUEST) {
      take_request(now, event);
      continue;
    }
    for (auto& port : ports_) {
      if (!port) continue;
      if (port->owns(event.id)) {
        port->take_own_event(now, event, way());
      } else if (port->is_partners(event.id) && port->take_partner_event(now, event)) {
        ++counters_.refused_access;
      }
    }
  }
}

void VerbsPortFabric::take_request(Instant now, const CmEvent& event) {
  verbs::Handle<rdma_cm_id> id(event.id);
  const auto request = parse_connect_request(event.private_data());
  if (!verbs::comes_from(*id, *partner_)) {
    ++counters_.refused_unknown_peers;
  } else if (!request) {
    ++counters_.refused_malformed;
  } else if (const auto [wanted, verdict] = find_admission(ports_, *request); verdict == PortGate::Verdict::unknown) {
    ++counters_.refused_tokens;
  } else if (verdict == PortGate::Verdict::challenge) {
    return reject(std::move(id), wanted->gate().challenge(request->token));
  } else if (!wanted->takes_partner()) {
    ++counters_.refused_limit;
  } else {
    (void)wanted->take_partner(now, std::move(id), event.requested, request->token);
    return;
  }
  reject(std::move(id));
}

void VerbsPortFabric::reject(verbs::Handle<rdma_cm_id> request, std::span<const std::byte> private_data) {
  (void)::rdma_reject(request.get(), private_data.data(), static_cast<std::uint8_t>(private_data.size()));
  slow_.release({.id = std::move(request)});
}

// All completion queues share one channel. The queue of a port that has left belongs to SlowCalls, and may be half
// destroyed: soft-iWARP unmaps it before it waits for its events to be acknowledged.
void VerbsPortFabric::rearm() const {
  ibv_cq* queue = nullptr;
  void* context = nullptr;
  while (::ibv_get_cq_event(device_->channel.get(), &queue, &context) == 0) {
    if (std::ranges::any_of(ports_, [queue](const auto& port) { return port && port->polls(queue); }))
      (void)::ibv_req_notify_cq(queue, 0);
    ::ibv_ack_cq_events(queue, 1);  // must come last, because the queue may then be destroyed
  }
}

void VerbsPortFabric::take_ready(Instant now) {
  std::array<epoll_event, 4> ready{};
  const int count = ::epoll_wait(epoll_.get(), ready.data(), static_cast<int>(ready.size()), 0);
  for (int i = 0; i < count; ++i) {
    const int fd = ready.at(static_cast<std::size_t>(i)).data.fd;
    if (channel_ && fd == channel_->fd) {
      take_cm_events(now);
    } else if (device_ && fd == device_->channel->fd) {
      rearm();
    }
  }
  for (auto& port : ports_) {
    if (port) port->take_completions(now);
  }
}

void VerbsPortFabric::poll_link() {
  link_up_ = interface_->up();
  slow_.hold(!link_up_);
}

void VerbsPortFabric::check_times(Instant now) {
  if (now >= next_link_check_) {
    next_link_check_ = now + kLinkCheckEvery;
    poll_link();
  }
  for (auto& port : ports_) {
    if (port && !port->removed()) port->check_time(now, way());
  }
}

std::size_t VerbsPortFabric::poll(Instant now, std::span<PortEvent> into) {
  if (std::exchange(polled_at_, now) != now) {
    look_for_device(now);
    take_ready(now);
  }
  check_times(now);
  return take_events(ports_, first_to_deliver_, into);
}

std::size_t VerbsPortFabric::poll_completions(Instant now, std::span<PortEvent> into) {
  for (auto& port : ports_) {
    if (port) port->take_completions(now);
  }
  return take_events(ports_, first_to_deliver_, into);
}

}  // namespace hapair::ccm
