#include "ccm/server/client_registry.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <span>
#include <utility>

#include "ccm/base/say.h"
#include "ccm/base/shared_memory.h"
#include "ccm/base/unix_socket.h"
#include "ccm/version/version.h"

namespace hapair::ccm {
namespace {

// A client with this many unread observations is woken, whatever its interval.
constexpr std::uint64_t kUnreadSlots = kObservationSlots / 4;

std::expected<void, std::string> watch(int epoll, int fd) {
  if (!add_to_epoll(epoll, fd, EPOLLIN)) return std::unexpected(errno_text("epoll_ctl"));
  return {};
}

bool send_packet(int socket, const ClientPacket& packet, std::span<const int> fds) {
  return send_with_descriptors(socket, std::as_bytes(std::span(&packet, 1)), fds);
}

// Read the poison fields before hapaird's status block: hapaird publishes its claim before it asks for poison.
AgentPoisonState words_of(ClientBlock& block) {
  const auto word = [](std::uint64_t& shared) {
    return std::atomic_ref<std::uint64_t>(shared).load(std::memory_order_acquire);
  };
  return {word(block.poison_asked), word(block.poison_stopped), word(block.poison_cannot)};
}

bool refused_config(ClientBlock& block) {
  return std::atomic_ref<std::uint32_t>(block.refused_config).load(std::memory_order_acquire) != 0;
}

ClientPacket answer(ClientMessage message) {
  ClientPacket packet{};
  packet.message = static_cast<std::uint32_t>(message);
  packet.protocol = kClientProtocol;
  return packet;
}

}  // namespace

ClientRegistry::ClientRegistry(Incarnation incarnation, Random& random, PhaseSetter& phases, PortRequests& ports,
                               FedUntilTaker& watchdog)
    : incarnation_(incarnation), random_(&random), phases_(&phases), ports_(&ports), watchdog_(&watchdog) {}

std::expected<void, std::string> ClientRegistry::open(const std::string& path, int epoll) {
  epoll_ = epoll;
  auto ring = sealed_memory("hapair-observations", sizeof(ObservationRing));
  if (!ring) return std::unexpected(ring.error());
  ring_fd_ = std::move(*ring);
  // Reopen it read-only, so that clients cannot map it for writing.
  ring_read_only_ = Fd(::open(("/proc/self/fd/" + std::to_string(ring_fd_.get())).c_str(), O_RDONLY | O_CLOEXEC));
  if (!ring_read_only_.valid()) return std::unexpected(errno_text("/proc/self/fd (is /proc mounted?)"));
  auto mapping = Mapping::map(ring_fd_, sizeof(ObservationRing), true);
  if (!mapping) return std::unexpected(mapping.error());
  ring_memory_ = std::move(*mapping);
  writer_.emplace(*reinterpret_cast<ObservationRing*>(ring_memory_.bytes().data()));
  if (auto opened = board_.open(); !opened) return opened;

  if (path.size() > kMaxSocketPath) return std::unexpected(path + ": the socket path is too long");
  listener_ = unix_socket(SOCK_SEQPACKET | SOCK_NONBLOCK);
  if (!listener_.valid()) return std::unexpected(errno_text("socket"));
  ::unlink(path.c_str());
  if (!bind_unix(listener_, path) || ::chmod(path.c_str(), 0660) != 0 || ::listen(listener_.get(), 8) != 0) {
    return std::unexpected(errno_text(path));
  }
  return watch(epoll_, listener_.get());
}

bool ClientRegistry::handle(int fd, std::uint32_t /*events*/) {
  if (fd == listener_.get()) {
    accept_one();
    return true;
  }
  const auto it = std::ranges::find_if(connections_, [fd](const Connection& c) { return c.socket.get() == fd; });
  if (it == connections_.end()) return false;
  read_packet(*it);
  return true;
}

void ClientRegistry::accept_one() {
  Fd socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!socket.valid()) return;
  const auto free = std::ranges::find_if(connections_, [](const Connection& c) { return !c.socket.valid(); });
  if (free == connections_.end()) return;  // all connection slots are in use, so close it
  if (!watch(epoll_, socket.get())) return;
  free->socket = std::move(socket);
  free->slot = -1;
}

bool ClientRegistry::permitted(const Connection& connection) const {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(connection.socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return false;
  return peer.uid == 0 || peer.uid == ::geteuid();
}

void ClientRegistry::read_packet(Connection& connection) {
  std::array<std::byte, sizeof(ClientPacket) + 1> bytes{};
  ReceivedPacket received = receive_with_descriptors(connection.socket.get(), bytes);
  const ssize_t n = received.bytes;
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (n <= 0) return close(connection, ClientState::gone);
  if (n != static_cast<ssize_t>(sizeof(ClientPacket))) return refuse(connection, ClientRefusal::malformed);
  ClientPacket packet;
  std::memcpy(&packet, bytes.data(), sizeof packet);
  if (!permitted(connection)) return refuse(connection, ClientRefusal::not_permitted);
  if (packet.protocol != kClientProtocol) return refuse_version(connection, packet);
  const bool registered = connection.slot >= 0;
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::hello) && !registered)
    return hello(connection, packet);
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::phase) && registered)
    return set_phase(connection, packet);
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::ports) && registered)
    return request_ports(connection, packet, received);
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::watch) && registered)
    return begin_watching(connection);
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::reload_keys) && registered && reload_keys_)
    return reload_keys(connection);
  if (packet.message == static_cast<std::uint32_t>(ClientMessage::goodbye) && registered) {
    return close(connection, ClientState::left);
  }
  refuse(connection, ClientRefusal::malformed);
}

void ClientRegistry::refuse(Connection& connection, ClientRefusal refusal) {
  ClientPacket packet = answer(ClientMessage::refuse);
  packet.refusal = static_cast<std::uint32_t>(refusal);
  (void)send_packet(connection.socket.get(), packet, {});
  close(connection, ClientState::gone);
}

// Marks a hapaird of another protocol version as `left`, because the partner would fence this node if it were missing.
void ClientRegistry::refuse_version(Connection& connection, const ClientPacket& packet) {
  ClientRefusal ignored = ClientRefusal::none;
  const int place = name_in(packet.name) == kAgentClientName ? slot_for(packet.name, ignored) : -1;
  if (place >= 0) {
    Slot& slot = slots_[static_cast<std::size_t>(place)];
    slot.name = packet.name;
    slot.state = ClientState::left;
    agent_trouble_ = kTroubleAgentVersion;
  }
  refuse(connection, ClientRefusal::version);
}

void ClientRegistry::reload_keys(Connection& connection) {
  const ClientRefusal refusal = reload_keys_();
  ClientPacket reply = answer(refusal == ClientRefusal::none ? ClientMessage::keys_reloaded : ClientMessage::refuse);
  reply.refusal = static_cast<std::uint32_t>(refusal);
  if (!send_packet(connection.socket.get(), reply, {})) close(connection, ClientState::gone);
}

void ClientRegistry::hello(Connection& connection, const ClientPacket& packet) {
  const std::string_view name = name_in(packet.name);
  const bool printable = std::ranges::all_of(name, [](char c) { return c > ' ' && c < 127; });
  if (name.empty() || name.size() >= packet.name.size() || !printable)
    return refuse(connection, ClientRefusal::malformed);
  ClientRefusal refusal = ClientRefusal::none;
  const int place = slot_for(packet.name, refusal);
  if (place < 0) return refuse(connection, refusal);

  auto memory = sealed_memory("hapair-client", sizeof(ClientBlock));
  if (!memory) return refuse(connection, ClientRefusal::no_slot);
  auto block = Mapping::map(*memory, sizeof(ClientBlock), true);
  Fd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!block || !event.valid()) return refuse(connection, ClientRefusal::no_slot);
  reinterpret_cast<ClientBlock*>(block->bytes().data())->magic = kClientBlockMagic;

  Slot& slot = slots_[static_cast<std::size_t>(place)];
  slot.name = packet.name;
  slot.pace_us = packet.pace_us;
  slot.beat = slot.completed = 0;
  slot.outstanding = slot.stall_limit_ms = 0;
  slot.pinned = false;
  random_->fill(std::as_writable_bytes(std::span(&slot.life, 1)));
  slot.block = std::move(*block);
  slot.event = std::move(event);
  slot.woken_at = Instant();
  slot.woken_for = writer_->newest();
  slot.state = ClientState::registered;
  auto& told = *reinterpret_cast<ClientBlock*>(slot.block.bytes().data());
  std::atomic_ref<std::int64_t>(told.fed_until_taken_ns)
      .store(watchdog_->standing(slot.name), std::memory_order_release);
  connection.slot = place;

  ClientPacket welcome = answer(ClientMessage::welcome);
  welcome.slot = static_cast<std::uint32_t>(place);
  welcome.incarnation = incarnation_.value();
  welcome.life = slot.life;
  welcome.flags = kWelcomeExtended;
  put_name(welcome.name, full_version());
  const std::array<int, 3> fds{ring_read_only_.get(), memory->get(), slot.event.get()};
  if (!send_packet(connection.socket.get(), welcome, fds)) close(connection, ClientState::gone);
}

void ClientRegistry::set_phase(Connection& connection, const ClientPacket& packet) {
  const bool known = packet.phase <= static_cast<std::uint32_t>(BootPhase::panicked);
  const ClientRefusal refusal =
      known ? phases_->set_phase(static_cast<BootPhase>(packet.phase)) : ClientRefusal::malformed;
  ClientPacket reply = answer(refusal == ClientRefusal::none ? ClientMessage::phase_set : ClientMessage::refuse);
  reply.refusal = static_cast<std::uint32_t>(refusal);
  if (!send_packet(connection.socket.get(), reply, {})) close(connection, ClientState::gone);
}

void ClientRegistry::begin_watching(Connection& connection) {
  const auto fds = board_.add_watcher(number_of(connection));
  if (!fds) return refuse(connection, ClientRefusal::no_memory);
  if (!send_packet(connection.socket.get(), answer(ClientMessage::watching), *fds))
    close(connection, ClientState::gone);
}

void ClientRegistry::update_board(Instant now, bool connected) {
  const auto agent = std::ranges::find_if(
      slots_, [](const Slot& slot) { return slot.block.valid() && name_in(slot.name) == kAgentClientName; });
  if (agent == slots_.end()) return board_.turn(now, connected, nullptr, {});
  board_.turn(now, connected, reinterpret_cast<ClientBlock*>(agent->block.bytes().data()),
              std::chrono::microseconds(agent->pace_us));
}

// ---- ports -------------------------------------------------------------------------------------------------------

void ClientRegistry::request_ports(Connection& connection, const ClientPacket& packet, ReceivedPacket& received) {
  if (packet.port >> kMaxClientPorts != 0 || std::cmp_not_equal(std::popcount(packet.port), received.fd_count))
    return refuse(connection, ClientRefusal::malformed);
  PortFiles files = kNoPortFiles;
  for (std::size_t port = 0, next = 0; port < files.size(); ++port) {
    if ((packet.port >> port & 1U) != 0) files.at(port) = received.fds.at(next++).get();
  }
  if (!pin(connection)) return refuse(connection, ClientRefusal::no_slot);
  const Slot& slot = slots_[static_cast<std::size_t>(connection.slot)];
  PortLimits limits;
  // An older library would send the token in the clear, so its ports go through ccmd.
  const bool direct = (packet.flags & kPortsDirect) != 0 && (packet.flags & kPortsProtected) != 0;
  const ClientRefusal refusal =
      ports_->request({.slot = static_cast<std::uint8_t>(connection.slot),
                       .name = slot.name,
                       .life = slot.life,
                       .ports = packet.ports,
                       .rights = packet.rights,
                       .memory_bytes = packet.memory_bytes,
                       .staging_bytes = packet.staging_bytes,
                       .mode = {.direct = direct, .awaits_dispatch = (packet.flags & kPortsAwaitDispatch) != 0},
                       .files = files},
                      limits);
  if (refusal == ClientRefusal::none) {
    for (Fd& file : received.fds) (void)file.release();
    return;
  }
  ClientPacket reply = answer(ClientMessage::refuse);
  reply.refusal = static_cast<std::uint32_t>(refusal);
  reply.ports = limits.ports;
  reply.memory_bytes = limits.memory_bytes;
  if (!send_packet(connection.socket.get(), reply, {})) close(connection, ClientState::gone);
}

ClientRegistry::Connection* ClientRegistry::connection_of(std::uint8_t slot, std::uint64_t life) {
  if (slots_.at(slot).life != life) return nullptr;
  const auto it = std::ranges::find_if(connections_, [slot](const Connection& c) { return c.slot == slot; });
  return it == connections_.end() ? nullptr : &*it;
}

void ClientRegistry::ports_made(std::uint8_t slot, std::uint64_t life, const PortGrant& grant) {
  Connection* const connection = connection_of(slot, life);
  if (connection == nullptr) return;
  ClientPacket made = answer(ClientMessage::ports_made);
  made.ports = grant.ports;
  bool sent = send_packet(connection->socket.get(), made, std::array{grant.kick, grant.wake});
  for (std::uint32_t i = 0; sent && i < grant.ports; ++i) {
    ClientPacket one = answer(ClientMessage::port);
    one.port = i;
    sent = send_packet(connection->socket.get(), one, std::array{grant.memory.at(i), grant.channel.at(i)});
  }
  if (!sent) close(*connection, ClientState::gone);
}

void ClientRegistry::ports_refused(std::uint8_t slot, std::uint64_t life, ClientRefusal refusal) {
  Connection* const connection = connection_of(slot, life);
  if (connection == nullptr) return;
  ClientPacket reply = answer(ClientMessage::refuse);
  reply.refusal = static_cast<std::uint32_t>(refusal);
  if (!send_packet(connection->socket.get(), reply, {})) close(*connection, ClientState::gone);
}

void ClientRegistry::expel(std::uint8_t slot, std::uint64_t life) {
  if (Connection* const connection = connection_of(slot, life)) refuse(*connection, ClientRefusal::malformed);
}

void ClientRegistry::close(Connection& connection, ClientState end) {
  if (connection.slot >= 0) {
    if (std::cmp_less(connection.slot, kMaxClients)) ports_->ended(static_cast<std::uint8_t>(connection.slot));
    board_.remove_watcher(number_of(connection));
    Slot& slot = slots_[static_cast<std::size_t>(connection.slot)];
    slot.state = end;
    // The client may have cleared its deadline since the last heartbeat.
    if (std::cmp_less(connection.slot, kMaxClients)) take_fed_until(slot);
    // Keep hapaird's final answer to the partner's poison order, and withdraw any order that hapaird gave.
    if (name_in(slot.name) == kAgentClientName && !slot.block.bytes().empty()) {
      const AgentPoisonState last = words_of(*reinterpret_cast<ClientBlock*>(slot.block.bytes().data()));
      agent_poison_state_ = {.asked = 0, .stopped = last.stopped, .cannot = last.cannot};
    }
    if (slot.block.valid() && refused_config(*reinterpret_cast<ClientBlock*>(slot.block.bytes().data()))) {
      agent_trouble_ = kTroubleAgentConfig;
    }
    slot.block = Mapping();
    slot.event.reset();
    connection.slot = -1;
    fill_listed_slot();
  }
  connection.socket.reset();  // closing also removes the socket from the epoll set
}

void ClientRegistry::wake_clients(Instant now, Duration turn, bool news) {
  constexpr std::uint64_t kOne = 1;
  const std::uint64_t newest = writer_->newest();
  for (Slot& slot : slots_) {
    if (!slot.event.valid() || slot.woken_for == newest) continue;
    const bool due = now - slot.woken_at >= std::chrono::microseconds(slot.pace_us) - turn / 2;
    if (!news && !due && newest - slot.woken_for < kUnreadSlots) continue;
    slot.woken_at = now;
    slot.woken_for = newest;
    (void)!::write(slot.event.get(), &kOne, sizeof kOne);
  }
}

void ClientRegistry::take_fed_until(Slot& slot) {
  if (!slot.block.valid()) return;
  auto& block = *reinterpret_cast<ClientBlock*>(slot.block.bytes().data());
  const std::int64_t until_ns = std::atomic_ref<std::int64_t>(block.fed_until_ns).load(std::memory_order_acquire);
  const bool taken = until_ns >= 0 && watchdog_->take(slot.name, until_ns);
  if (taken == slot.fed_until_refused) {
    slot.fed_until_refused = !taken;
    if (!taken) {
      say(4, "ccmd: rejected the watchdog deadline of consumer " + std::string(name_in(slot.name)) +
                 ": it is invalid, or " + std::to_string(kMaxClients) +
                 " consumers already have one; it must not rely on the watchdog");
    }
  }
  if (!taken || until_ns == kSaysNothing) return;
  std::atomic_ref<std::int64_t>(block.fed_until_taken_ns).store(until_ns, std::memory_order_release);
}

void ClientRegistry::take_fed_until() {
  for (Connection& connection : connections_) pin_if_needed(connection);
  for (Slot& slot : std::span(slots_).first<kMaxClients>()) take_fed_until(slot);
}

// A client cannot be refused a report or a deadline, because it only writes them to its block.
void ClientRegistry::pin_if_needed(Connection& connection) {
  if (connection.slot < 0) return;
  const Slot& slot = slots_[static_cast<std::size_t>(connection.slot)];
  auto& block = *reinterpret_cast<ClientBlock*>(slot.block.bytes().data());
  const bool needed = std::atomic_ref<std::uint32_t>(block.stall_limit_ms).load(std::memory_order_relaxed) != 0 ||
                      std::atomic_ref<std::int64_t>(block.fed_until_ns).load(std::memory_order_relaxed) != kSaysNothing;
  if (!needed || pin(connection)) return;
  say(4, "ccmd: disconnected consumer " + std::string(name_in(slot.name)) + ": " +
             std::string(text_of(ClientRefusal::no_slot)));
  refuse(connection, ClientRefusal::no_slot);
}

void ClientRegistry::copy_to(StatusPageLayout& page) {
  for (std::size_t i = 0; i < kMaxClients; ++i) {
    Slot& slot = slots_[i];
    if (slot.block.valid()) {
      auto& block = *reinterpret_cast<ClientBlock*>(slot.block.bytes().data());
      slot.beat = std::atomic_ref<std::uint64_t>(block.beat).load(std::memory_order_acquire);
      slot.completed = std::atomic_ref<std::uint64_t>(block.completed).load(std::memory_order_acquire);
      slot.outstanding = std::atomic_ref<std::uint32_t>(block.outstanding).load(std::memory_order_relaxed);
      slot.stall_limit_ms = std::atomic_ref<std::uint32_t>(block.stall_limit_ms).load(std::memory_order_relaxed);
      if (name_in(slot.name) == kAgentClientName) {
        agent_trouble_ = refused_config(block) ? kTroubleAgentConfig : 0;
        const AgentPoisonState words = words_of(block);
        // If hapaird died while writing, its last complete block stays.
        if (const auto status = sequence_read(block.agent_sequence, agent_status(block))) {
          if (status->agent.serial != 0) agent_ = *status;
          agent_poison_state_ = words;
        }
      }
    }
    ClientSlotLayout& out = page.clients[i];
    out.name = slot.name;
    out.beat = slot.beat;
    out.life = slot.life;
    out.pace_us = slot.pace_us;
    out.completed = slot.completed;
    out.outstanding = slot.outstanding;
    out.stall_limit_ms = slot.stall_limit_ms;
    out.state = static_cast<std::uint8_t>(slot.state);
  }
  page.agent = agent_.agent;
  page.extension = agent_.extension;
}

}  // namespace hapair::ccm
