#include "ccm/ports/port_host.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "ccm/base/check.h"

namespace hapair::ccm {
namespace {

// A fabric's port ID combines a generation and a slot.
constexpr unsigned kPlaceBits = 8;
constexpr std::uint64_t kPlaceMask = (1U << kPlaceBits) - 1;
constexpr int kRoundsAPoll = 8;  // so that a busy fabric cannot starve the others
constexpr std::size_t kEventsARound = 64;
// Enough for every port's operations and messages, doubled for the connection events.
constexpr int kRoundsToDrain =
    2 * PortFabric::kMaxPorts * (PortFabric::kQueueDepth + PortFabric::kMaxReceives) / kEventsARound;

}  // namespace

PortAllocation allocate_ports(const PortCommand& command) {
  std::array<Fd, kMaxClientPorts> files;
  for (std::size_t i = 0; i < files.size(); ++i) files.at(i) = Fd(command.files.at(i));
  std::vector<PortMemory> memories;
  for (std::uint8_t index = 0; index < command.wants.ports; ++index) {
    auto memory = PortMemory::make(command.wants.memory_bytes, command.staging_bytes, std::move(files.at(index)));
    if (!memory) return std::unexpected(memory.error());
    memories.push_back(std::move(*memory));
  }
  return memories;
}

PortHost::PortHost(std::span<PortFabric* const> fabrics, Random& random, int epoll)
    : fabrics_(fabrics.begin(), fabrics.end()), random_(&random), epoll_(epoll) {}

HostedPort* PortHost::live(PortRef ref) const {
  for (const auto& port : places_) {
    if (port && !port->ended() && port->ref() == ref) return port.get();
  }
  return nullptr;
}

// A command may come late, for a client that was destroyed meanwhile.
HostedPort* PortHost::find(const PortCommand& command) const {
  HostedPort* const port = live(command.port);
  return port != nullptr && port->life() == command.life ? port : nullptr;
}

PortId PortHost::new_id(const HostedPort& port) {
  const auto place = std::ranges::find(places_, &port, [](const auto& one) { return one.get(); }) - places_.begin();
  return PortId(next_serial_++ << kPlaceBits | static_cast<std::uint64_t>(place));
}

void PortHost::tell(PortNews::Kind kind, const HostedPort& port, std::uint32_t exposure, const std::string& text) {
  PortNews& news = news_.emplace_back();
  news.kind = kind;
  news.port = port.ref();
  news.life = port.life();
  news.exposure = exposure;
  put_name(news.text, text);
}

std::optional<PortNews> PortHost::next_update() {
  if (news_.empty()) return std::nullopt;
  const PortNews news = news_.front();
  news_.pop_front();
  return news;
}

void PortHost::carry_out(Instant now, const PortCommand& command) {
  if (command.kind == PortCommand::Kind::create) return create(command, allocate_ports(command));
  if (command.kind == PortCommand::Kind::destroy) return destroy(now, command.port.slot);
  HostedPort* const port = find(command);
  if (port == nullptr) return;
  switch (command.kind) {
    case PortCommand::Kind::expose:
      return expose(command, *port);
    case PortCommand::Kind::conceal:
      return conceal(now, *port);
    case PortCommand::Kind::connect:
      return connect(now, command, *port);
    case PortCommand::Kind::drop:
      return port->drop(now);
    case PortCommand::Kind::tell:
      return port->tell(command.standing);
    case PortCommand::Kind::create:
    case PortCommand::Kind::destroy:
      return;
  }
}

// ---- clients -----------------------------------------------------------------------------------------------------

void PortHost::create(const PortCommand& command, PortAllocation allocation) {
  PortNews news;
  news.kind = PortNews::Kind::created;
  news.port = command.port;
  news.life = command.life;
  news.wants = command.wants;
  if (auto made = make_ports(command, std::move(allocation), news); !made) {
    news.kind = PortNews::Kind::not_created;
    put_name(news.text, made.error());
  }
  news_.push_back(news);
}

std::expected<void, std::string> PortHost::make_ports(const PortCommand& command, PortAllocation allocation,
                                                      PortNews& news) {
  if (!allocation) return std::unexpected(allocation.error());
  const auto routed = [](const PortFabric* fabric) { return fabric->route().fabric != RailRoute::Fabric::none; };
  if (command.files != kNoPortFiles && std::ranges::none_of(fabrics_, routed))
    return std::unexpected("a port with a file needs a rail of fabric iwarp or verbs");
  PortMode mode = command.mode;
  mode.direct &= std::ranges::all_of(fabrics_, routed);
  Client& client = clients_.at(command.port.slot);
  HAPAIR_CHECK(client.life == 0, "a slot's ports are destroyed before new ones are made");
  Client made;
  made.life = command.life;
  made.kick = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  made.wake = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!made.kick.valid() || !made.wake.valid()) return std::unexpected(errno_text("eventfd"));
  news.grant.kick = made.kick.get();
  news.grant.wake = made.wake.get();
  std::vector<std::unique_ptr<HostedPort>> ports;
  for (std::uint8_t index = 0; index < command.wants.ports; ++index) {
    PortMemory& memory = allocation->at(index);
    news.grant.memory.at(index) = memory.memory_fd().get();
    news.grant.control.at(index) = memory.control_fd().get();
    ports.push_back(std::make_unique<HostedPort>(PortRef{command.port.slot, index}, command.life, command.wants.rights,
                                                 std::move(memory), mode));
  }
  const auto is_free = [](const auto& place) { return !place; };
  if (std::ranges::count_if(places_, is_free) < std::ssize(ports)) {
    return std::unexpected("ports of earlier consumers are still closing; try again");
  }
  // Each write is an edge, so the counter is never read.
  if (!add_to_epoll(epoll_, made.kick.get(), EPOLLIN | EPOLLET)) return std::unexpected(errno_text("epoll_ctl"));
  for (auto& port : ports) *std::ranges::find_if(places_, is_free) = std::move(port);
  client = std::move(made);
  return {};
}

void PortHost::destroy(Instant now, std::uint8_t slot) {
  for (auto& port : places_) {
    if (!port || port->ended() || port->ref().slot != slot) continue;
    port->end();
    conceal(now, *port);
    port->drop(now);
  }
  Client& client = clients_.at(slot);
  // The client also holds this eventfd, so closing it would not remove it from the epoll set.
  if (client.kick.valid()) ::epoll_ctl(epoll_, EPOLL_CTL_DEL, client.kick.get(), nullptr);
  client = {};
}

void PortHost::close_all(Instant now) {
  for (std::uint8_t slot = 0; slot < kMaxClients; ++slot) destroy(now, slot);
  for (PortFabric* fabric : fabrics_) poll(now, *fabric, kRoundsToDrain);
}

// ---- ports -------------------------------------------------------------------------------------------------------

void PortHost::expose(const PortCommand& command, HostedPort& port) {
  PortFabric& fabric = *fabrics_.at(command.rail.value());
  const HostedPort::Exposure exposure{&fabric, new_id(port), command.standing.partner_life, command.protection};
  if (const auto done = port.expose(exposure, command.exposure, command.token); !done) {
    tell(PortNews::Kind::not_exposed, port, command.exposure, done.error());
  }
}

// Deliver what arrived before the memory was closed, because the sender has seen it complete.
void PortHost::conceal(Instant now, HostedPort& port) {
  if (!port.open()) return;
  PortFabric& fabric = *port.open()->fabric;
  fabric.remove(now, port.open()->id);
  poll(now, fabric, kRoundsToDrain);
  port.concealed();
}

void PortHost::connect(Instant now, const PortCommand& command, HostedPort& port) {
  PortFabric& fabric = *fabrics_.at(command.rail.value());
  PortToken own_token{};
  random_->fill(std::as_writable_bytes(std::span(own_token)));
  const ConnectionOrder order{.exposure = command.exposure,
                              .rail = static_cast<std::uint32_t>(command.rail.value()),
                              .protection = command.protection,
                              .token = command.token,
                              .route = fabric.route()};
  if (const auto begun = port.connect(now, fabric, new_id(port), own_token, order); !begun)
    tell(PortNews::Kind::not_connected, port, command.exposure, begun.error());
}

void PortHost::report(ConnectionNews news, const HostedPort& port) {
  if (news == ConnectionNews::none) return;
  tell(news == ConnectionNews::connected ? PortNews::Kind::connected : PortNews::Kind::not_connected, port,
       port.reached());
}

void PortHost::take(Instant now, const PortEvent& event) {
  const auto place = static_cast<std::size_t>(event.port.value() & kPlaceMask);
  HostedPort* const port = place < places_.size() ? places_.at(place).get() : nullptr;
  if (port != nullptr && port->knows(event.port)) report(port->take(now, event), *port);
}

void PortHost::poll(Instant now, PortFabric& fabric, int rounds) {
  std::array<PortEvent, kEventsARound> events;
  for (int round = 0; round < rounds; ++round) {
    const std::size_t count = fabric.poll(now, events);
    for (std::size_t i = 0; i < count; ++i) take(now, events.at(i));
    if (count < events.size()) return;
  }
}

// Closes all of the client's ports, because it cannot be trusted with the others either.
void PortHost::close_broken(Instant now, const HostedPort& broken) {
  for (auto& port : places_) {
    if (!port || port->ended() || port->ref().slot != broken.ref().slot) continue;
    port->turn_away();
    conceal(now, *port);
    port->drop(now);
  }
  Client& client = clients_.at(broken.ref().slot);
  if (std::exchange(client.broken_reported, true)) return;
  tell(PortNews::Kind::broken, broken, 0,
       broken.memory().truncated()
           ? "has a file that was truncated, so its ports were closed. Restart it"
           : "wrote invalid data to its ports, so they were closed. Use the client library of this version");
}

void PortHost::turn(Instant now) {
  for (PortFabric* fabric : fabrics_) {
    fabric->hold_acknowledgements();
    poll(now, *fabric, kRoundsAPoll);
  }
  for (auto& port : places_) {
    if (!port) continue;
    report(port->work(now), *port);
    if (port->ended()) {
      if (!port->outstanding()) retired_.push_back(std::move(port));
      continue;
    }
    if (port->broken()) close_broken(now, *port);
    if (port->take_wake()) raise_event(clients_.at(port->ref().slot).wake);
  }
  for (PortFabric* fabric : fabrics_) fabric->send_acknowledgements();
}

bool PortHost::idle() const {
  return std::ranges::all_of(places_, [](const auto& port) { return !port; });
}

bool PortHost::waiting() const {
  return std::ranges::any_of(places_, [](const auto& port) { return port && port->waiting(); });
}

PortTraffic PortHost::traffic(PortRef ref) const {
  const HostedPort* const port = live(ref);
  return port != nullptr ? port->traffic() : PortTraffic{};
}

}  // namespace hapair::ccm
