#include "ccm/client/client.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <limits>
#include <utility>
#include <vector>

#include "ccm/base/descriptor_packet.h"
#include "ccm/base/oldest_partner.h"
#include "ccm/base/unix_socket.h"
#include "ccm/client/not_inherited.h"
#include "ccm/client/port_state.h"
#include "ccm/wire/observation_ring.h"
#include "ccm/wire/session_block.h"

namespace hapair::ccm {
namespace {

ClientError broken(const std::string& text) { return {ClientError::Kind::broken, ClientRefusal::none, text}; }
ClientError refused(const std::string& text) { return {ClientError::Kind::refused, ClientRefusal::none, text}; }

std::expected<Fd, ClientError> connect_socket(const std::string& path) {
  if (path.size() > kMaxSocketPath) return std::unexpected(broken(path + ": the socket path is too long"));
  Fd socket = unix_socket(SOCK_SEQPACKET);
  if (!socket.valid()) return std::unexpected(broken(errno_text("socket")));
  if (!connect_unix(socket, path)) {
    const bool absent = errno == ENOENT || errno == ECONNREFUSED;
    return std::unexpected(ClientError{
        absent ? ClientError::Kind::not_running : ClientError::Kind::broken, ClientRefusal::none,
        errno_text("cannot connect to ccmd at " + path) + (absent ? "; start it: systemctl start ccmd" : "")});
  }
  return socket;
}

ClientPacket packet_of(ClientMessage message) {
  ClientPacket packet{};
  packet.message = std::to_underlying(message);
  packet.protocol = kClientProtocol;
  return packet;
}

struct Answer : ReceivedPacket {
  ClientPacket packet{};
};

// Receives one packet and its descriptors. Extra descriptors are closed.
std::expected<Answer, ClientError> receive(int socket, Duration patience) {
  const SystemClock clock;
  const Instant end = clock.now() + patience;
  pollfd waiting{socket, POLLIN, 0};
  while (true) {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(end - clock.now()).count();
    const int ready =
        ::poll(&waiting, 1, static_cast<int>(std::clamp<std::int64_t>(ms, 0, std::numeric_limits<int>::max())));
    if (ready > 0) break;
    if (ready == 0 || errno != EINTR)
      return std::unexpected(broken("ccmd accepted the connection but did not answer; it is hung or overloaded"));
  }
  ClientPacket packet{};
  Answer answer{receive_with_descriptors(socket, std::as_writable_bytes(std::span(&packet, 1))), packet};
  const ssize_t n = answer.bytes;
  if (n == 0) return std::unexpected(broken("ccmd closed the connection; it has stopped"));
  if (n != static_cast<ssize_t>(sizeof answer.packet)) {
    return std::unexpected(
        broken("ccmd uses a different protocol version; restart ccmd and this program after an upgrade"));
  }
  return answer;
}

// A late answer would be taken for the next one, so the registration ends without an answer.
std::expected<Answer, ClientError> receive_or_hang_up(int socket, Duration patience) {
  auto answer = receive(socket, patience);
  if (answer) return answer;
  const ClientPacket goodbye = packet_of(ClientMessage::goodbye);
  (void)send_with_descriptors(socket, std::as_bytes(std::span(&goodbye, 1)), {});
  (void)::shutdown(socket, SHUT_RDWR);
  return answer;
}

std::expected<void, ClientError> send(int socket, const ClientPacket& packet, std::span<const int> fds = {}) {
  if (send_with_descriptors(socket, std::as_bytes(std::span(&packet, 1)), fds)) return {};
  return std::unexpected(broken(errno_text("cannot send to ccmd")));
}

std::expected<Mapping, ClientError> map_checked(const Fd& fd, std::size_t size, bool writable) {
  struct stat st{};
  if (::fstat(fd.get(), &st) != 0 || st.st_size < static_cast<off_t>(size)) {
    return std::unexpected(
        broken("ccmd's shared memory has an unexpected size; restart ccmd and this program after an upgrade"));
  }
  auto mapping = Mapping::map(fd, size, writable);
  if (!mapping) return std::unexpected(broken(mapping.error()));
  return std::move(*mapping);
}

ClientError refusal_of(const ClientPacket& packet) {
  const auto refusal = static_cast<ClientRefusal>(packet.refusal);
  std::string text = "ccmd refused: " + std::string(text_of(refusal));
  if (refusal == ClientRefusal::port_count) {
    text += "; allowed now: 1 to " + std::to_string(packet.ports);
  } else if (refusal == ClientRefusal::port_memory) {
    text += "; allowed now: 4096 to " + std::to_string(packet.memory_bytes) +
            " bytes per port, including staging (ccm.port_memory_mib limits all ports together)";
  }
  return {ClientError::Kind::refused, refusal, text};
}

constexpr std::uint64_t whole_pages(std::uint64_t bytes) { return (bytes + 4095) / 4096 * 4096; }

using KeptMemories = std::array<std::optional<KeptMemory>, kMaxClientPorts>;

// Undoes the opening of the files that no port has taken.
struct PendingFiles {
  PendingFiles() = default;
  PendingFiles(const PendingFiles&) = delete;
  PendingFiles& operator=(const PendingFiles&) = delete;
  ~PendingFiles() {
    for (const auto& each : kept) {
      if (each) each->undo_open();
    }
  }

  KeptMemories kept;
};

std::expected<void, ClientError> open_files(const PortsRequest& request, KeptMemories& kept, KeptMemory::Request each) {
  constexpr std::uint64_t kFourGib = std::uint64_t{1} << 32U;
  for (each.port = 0; each.port < kMaxClientPorts; ++each.port) {
    each.path = request.files.at(each.port);
    if (each.path.empty()) continue;
    if (each.port >= request.ports) return std::unexpected(refused(each.path + " is for a port that is not requested"));
    if (each.memory_bytes == 0 || each.memory_bytes >= kFourGib)
      return std::unexpected(refused("a port needs at least one page of memory, and less than 4 GiB"));
    auto opened = KeptMemory::open(each);
    if (!opened) return std::unexpected(refused(opened.error()));
    kept.at(each.port).emplace(std::move(*opened));
  }
  return {};
}

std::expected<void, ClientError> send_request(int socket, const PortsRequest& request, const KeptMemories& kept) {
  ClientPacket packet = packet_of(ClientMessage::ports);
  packet.ports = request.ports;
  packet.memory_bytes = whole_pages(request.memory_bytes);
  packet.staging_bytes = whole_pages(request.staging_bytes);
  packet.rights = (request.partner_reads ? kPartnerReads : 0U) | (request.partner_writes ? kPartnerWrites : 0U);
  packet.flags = kPortsProtected | (request.direct != nullptr ? kPortsDirect : 0U) |
                 (request.awaits_dispatch ? kPortsAwaitDispatch : 0U);
  std::vector<int> files;
  for (std::size_t port = 0; port < kept.size(); ++port) {
    if (!kept.at(port)) continue;
    packet.port |= 1U << port;
    files.push_back(kept.at(port)->memory().get());
  }
  return send(socket, packet, files);
}

}  // namespace

struct Client::State {
  Fd socket;
  std::shared_ptr<void> not_inherited;
  Fd event;
  Mapping ring_memory;
  Mapping block_memory;
  std::optional<ObservationReader> reader;
  Incarnation incarnation;
  std::uint64_t life = 0;
  std::uint64_t beat = 0;
  std::uint64_t poison_asked = 0;
  std::string ccm_version;
  std::string name;
  std::string run_dir;

  ObservationRing& ring() const { return *reinterpret_cast<ObservationRing*>(ring_memory.bytes().data()); }
  ClientBlock& block() const { return *reinterpret_cast<ClientBlock*>(block_memory.bytes().data()); }
};

Client::Client(std::unique_ptr<State> state) : state_(std::move(state)) {}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

std::expected<Client, ClientError> Client::connect(const std::string& socket_path, std::string_view name, Duration pace,
                                                   Duration patience) {
  if (name.empty() || name.size() >= ClientPacket().name.size()) {
    return std::unexpected(
        ClientError{ClientError::Kind::refused, ClientRefusal::malformed, "a consumer's name has 1 to 23 bytes"});
  }
  auto socket = connect_socket(socket_path);
  if (!socket) return std::unexpected(socket.error());
  ClientPacket hello = packet_of(ClientMessage::hello);
  hello.pace_us = static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::microseconds>(pace).count());
  put_name(hello.name, name);
  if (auto sent = send(socket->get(), hello); !sent) return std::unexpected(sent.error());
  auto answer = receive(socket->get(), patience);
  if (!answer) return std::unexpected(answer.error());
  if (answer->packet.message == static_cast<std::uint32_t>(ClientMessage::refuse)) {
    return std::unexpected(refusal_of(answer->packet));
  }
  if (answer->packet.message != static_cast<std::uint32_t>(ClientMessage::welcome) || answer->fd_count != 3) {
    return std::unexpected(
        broken("ccmd uses a different protocol version; restart ccmd and this program after an upgrade"));
  }
  if ((answer->packet.flags & kWelcomeExtended) == 0)
    return std::unexpected(
        refused("this needs ccmd " + std::string(kOldestPartner) + " or later; after an upgrade, restart ccmd"));
  auto ring = map_checked(answer->fds[0], sizeof(ObservationRing), false);
  if (!ring) return std::unexpected(ring.error());
  auto block = map_checked(answer->fds[1], sizeof(ClientBlock), true);
  if (!block) return std::unexpected(block.error());

  auto state = std::make_unique<State>();
  state->socket = std::move(*socket);
  state->event = std::move(answer->fds[2]);
  state->ring_memory = std::move(*ring);
  state->block_memory = std::move(*block);
  state->incarnation = Incarnation(answer->packet.incarnation);
  state->life = answer->packet.life;
  state->ccm_version = name_in(answer->packet.name);
  state->name = name;
  std::error_code ignored;
  state->run_dir = std::filesystem::absolute(socket_path, ignored).parent_path();
  if (state->ring().magic != kRingMagic)
    return std::unexpected(broken("ccmd's shared memory has an unexpected format"));
  state->reader.emplace(state->ring());
  return Client(std::move(state));
}

int Client::event_fd() const { return state_->event.get(); }

void Client::acknowledge_events() {
  std::uint64_t count = 0;
  (void)!::read(state_->event.get(), &count, sizeof count);
}

int Client::socket_fd() const { return state_->socket.get(); }

bool Client::alive() { return !hung_up(state_->socket.get()); }

bool Client::next(ObservationLayout& into) { return state_->reader->next(into); }
std::uint64_t Client::missed() const { return state_->reader->missed(); }

std::optional<CcmSelfLayout> Client::self() const {
  return sequence_read(state_->ring().self_sequence, state_->ring().self);
}

Incarnation Client::incarnation() const { return state_->incarnation; }
std::uint64_t Client::life() const { return state_->life; }

void Client::beat() {
  std::atomic_ref<std::uint64_t>(state_->block().beat).store(++state_->beat, std::memory_order_release);
}

void Client::progress(const Progress& now) {
  ClientBlock& block = state_->block();
  constexpr std::int64_t kMost = std::numeric_limits<std::uint32_t>::max();
  const auto limit_ms = std::chrono::ceil<std::chrono::milliseconds>(now.stall_limit).count();
  std::atomic_ref<std::uint32_t>(block.stall_limit_ms)
      .store(static_cast<std::uint32_t>(std::clamp<std::int64_t>(limit_ms, 0, kMost)), std::memory_order_relaxed);
  std::atomic_ref<std::uint32_t>(block.outstanding).store(now.outstanding, std::memory_order_relaxed);
  std::atomic_ref<std::uint64_t>(block.completed).store(now.completed, std::memory_order_release);
}

void Client::fed_until(Instant until) {
  // Avoid the two reserved values.
  const std::int64_t until_ns = std::clamp(ns_of(until), kSaysNothing + 1, kFedFreely - 1);
  std::atomic_ref<std::int64_t>(state_->block().fed_until_ns).store(until_ns, std::memory_order_release);
}

void Client::fed_freely() {
  std::atomic_ref<std::int64_t>(state_->block().fed_until_ns).store(kFedFreely, std::memory_order_release);
}

std::optional<Instant> Client::fed_until_taken() const {
  const std::int64_t taken_ns =
      std::atomic_ref<std::int64_t>(state_->block().fed_until_taken_ns).load(std::memory_order_acquire);
  if (taken_ns == kSaysNothing || taken_ns == kFedFreely) return std::nullopt;
  return instant_of_ns(taken_ns);
}

std::optional<WatchdogStanding> Client::watchdog() const {
  const auto told = self();
  if (!told) return std::nullopt;
  const Duration timeout = std::chrono::milliseconds(told->watchdog.timeout_ms);
  return WatchdogStanding{.armed = told->watchdog.state == static_cast<std::uint8_t>(WatchdogState::armed),
                          .timeout = timeout,
                          .bound = reset_bound_of(timeout),
                          .container = told->watchdog.kind == static_cast<std::uint8_t>(WatchdogKind::container),
                          .device = told->watchdog.device};
}

void Client::publish(const AgentBlockLayout& agent) { publish(agent, {}); }

void Client::publish(const AgentBlockLayout& agent, const AgentExtensionLayout& extension) {
  ClientBlock& block = state_->block();
  sequence_write(block.agent_sequence, agent_status(block), {agent, extension});
}

void Client::publish(const AgentViewLayout& view) {
  sequence_write(state_->block().view_sequence, state_->block().view, view);
}

std::uint64_t Client::ask_for_poison(bool resets) {
  const std::uint64_t number = ++state_->poison_asked | (resets ? kPoisonResets : 0);
  std::atomic_ref<std::uint64_t>(state_->block().poison_asked).store(number, std::memory_order_release);
  return number;
}

void Client::withdraw_poison() {
  std::atomic_ref<std::uint64_t>(state_->block().poison_asked).store(0, std::memory_order_release);
}

void Client::poison_obeyed(std::uint64_t number) {
  std::atomic_ref<std::uint64_t>(state_->block().poison_stopped).store(number, std::memory_order_release);
}

void Client::poison_not_obeyed(std::uint64_t number) {
  std::atomic_ref<std::uint64_t>(state_->block().poison_cannot).store(number, std::memory_order_release);
}

std::expected<void, ClientError> Client::set_phase(BootPhase phase, Duration patience) {
  ClientPacket packet = packet_of(ClientMessage::phase);
  packet.phase = static_cast<std::uint32_t>(phase);
  if (auto sent = send(state_->socket.get(), packet); !sent) return sent;
  const auto answer = receive(state_->socket.get(), patience);
  if (!answer) return std::unexpected(answer.error());
  if (answer->packet.message == static_cast<std::uint32_t>(ClientMessage::phase_set)) return {};
  return std::unexpected(refusal_of(answer->packet));
}

std::expected<void, ClientError> Client::reload_keys(Duration patience) {
  ClientPacket packet = packet_of(ClientMessage::reload_keys);
  if (auto sent = send(state_->socket.get(), packet); !sent) return sent;
  const auto answer = receive(state_->socket.get(), patience);
  if (!answer) return std::unexpected(answer.error());
  if (answer->packet.message == static_cast<std::uint32_t>(ClientMessage::keys_reloaded)) return {};
  return std::unexpected(refusal_of(answer->packet));
}

void Client::set_refused_config(bool refused) {
  std::atomic_ref<std::uint32_t>(state_->block().refused_config).store(refused ? 1 : 0, std::memory_order_release);
}

const std::string& Client::ccm_version() const { return state_->ccm_version; }

std::expected<Ports, ClientError> Client::request_ports(const PortsRequest& request, Duration patience) {
  PendingFiles files;
  const auto opened = open_files(request, files.kept,
                                 {.path = {},
                                  .run_dir = state_->run_dir,
                                  .consumer = state_->name,
                                  .memory_bytes = whole_pages(request.memory_bytes),
                                  .patience = patience});
  if (!opened) return std::unexpected(opened.error());
  if (auto sent = send_request(state_->socket.get(), request, files.kept); !sent) return std::unexpected(sent.error());
  const SystemClock clock;
  const Instant deadline = clock.now() + patience;
  auto made = receive_or_hang_up(state_->socket.get(), patience);
  if (!made) return std::unexpected(made.error());
  if (made->packet.message == static_cast<std::uint32_t>(ClientMessage::refuse))
    return std::unexpected(refusal_of(made->packet));
  const ClientError strange =
      broken("ccmd uses a different protocol version; restart ccmd and this program after an upgrade");
  if (made->packet.message != static_cast<std::uint32_t>(ClientMessage::ports_made) || made->fd_count != 2 ||
      made->packet.ports != request.ports) {
    return std::unexpected(strange);
  }
  Ports ports;
  ports.kick_ = std::move(made->fds[0]);
  ports.wake_ = std::move(made->fds[1]);
  for (std::uint32_t i = 0; i < request.ports; ++i) {
    auto one = receive_or_hang_up(state_->socket.get(), std::max(deadline - clock.now(), Duration::zero()));
    if (!one) return std::unexpected(one.error());
    if (one->packet.message != static_cast<std::uint32_t>(ClientMessage::port) || one->fd_count != 2 ||
        one->packet.port != i) {
      return std::unexpected(strange);
    }
    auto state = Port::State::map(one->fds[0], one->fds[1]);
    if (!state) return std::unexpected(broken(state.error()));
    if (files.kept.at(i)) (*state)->memory.exclude_from_children();
    ports.ports_.push_back(Port::State::port_of(std::move(*state)));
  }
  if (auto started = ports.start(state_->socket.get(), request.direct); !started)
    return std::unexpected(broken(started.error()));
  for (std::uint32_t i = 0; i < request.ports; ++i) ports.ports_.at(i).state_->kept.swap(files.kept.at(i));
  if (request.ends_with_process) state_->not_inherited = keep_from_children(state_->socket.get());
  return ports;
}

std::expected<PairWatch, ClientError> Client::watch_pair(Duration patience) {
  ClientPacket packet = packet_of(ClientMessage::watch);
  if (auto sent = send(state_->socket.get(), packet); !sent) return std::unexpected(sent.error());
  auto answer = receive_or_hang_up(state_->socket.get(), patience);
  if (!answer) return std::unexpected(answer.error());
  if (answer->packet.message != static_cast<std::uint32_t>(ClientMessage::watching) || answer->fd_count != 2)
    return std::unexpected(refusal_of(answer->packet));
  auto memory = map_checked(answer->fds[0], sizeof(PairViewMemory), false);
  if (!memory) return std::unexpected(memory.error());
  auto watch = PairWatch::make(std::move(*memory), std::move(answer->fds[1]), state_->socket.get());
  if (!watch) return std::unexpected(broken(watch.error()));
  return std::move(*watch);
}

void Client::leave() {
  ClientPacket packet = packet_of(ClientMessage::goodbye);
  (void)send(state_->socket.get(), packet);
  state_->not_inherited.reset();
  state_->socket.reset();
}

}  // namespace hapair::ccm
