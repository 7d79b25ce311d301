#include "ccm/client/hapair_ports.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <new>
#include <optional>
#include <utility>

#include "ccm/client/client.h"
#include "ccm/client/direct_fabrics.h"
#include "ccm/client/early_consumer.h"

struct hapair_client {
  hapair::ccm::Client client;
  std::optional<hapair::ccm::Ports> ports{};
  std::optional<hapair::ccm::PairWatch> watch{};
  hapair_watch_callbacks watch_callbacks{};
  pid_t owner = 0;  // if only that process may use it
};

namespace {

using hapair::ccm::ClientError;
using hapair::ccm::Port;
using hapair::ccm::PortResult;
using hapair::ccm::PostError;

static_assert(HAPAIR_MAX_MESSAGE == hapair::ccm::kMaxMessageBytes);
static_assert(HAPAIR_MAX_PORTS == hapair::ccm::kMaxClientPorts);
static_assert(HAPAIR_ENDED_NO_RIGHT == static_cast<int>(PortResult::no_right));
static_assert(HAPAIR_CONTENTS_SAVED == static_cast<int>(hapair::ccm::PortContents::saved));
static_assert(HAPAIR_PHASE_PANICKED == static_cast<int>(hapair::ccm::BootPhase::panicked));
static_assert(HAPAIR_PERMIT_HELD == static_cast<int>(hapair::ccm::Permit::held));

int value_of(ClientError::Kind kind) {
  switch (kind) {
    case ClientError::Kind::not_running:
      return HAPAIR_NOT_RUNNING;
    case ClientError::Kind::refused:
      return HAPAIR_REFUSED;
    case ClientError::Kind::broken:
      return HAPAIR_BROKEN;
  }
  return HAPAIR_BROKEN;
}

int value_of(const std::expected<void, PostError>& posted) {
  if (posted) return HAPAIR_OK;
  switch (posted.error()) {
    case PostError::queue_full:
      return HAPAIR_QUEUE_FULL;
    case PostError::not_ready:
      return HAPAIR_NOT_READY;
    case PostError::outside:
      return HAPAIR_OUTSIDE;
    case PostError::no_right:
      return HAPAIR_NO_RIGHT;
    case PostError::too_long:
      return HAPAIR_TOO_LONG;
  }
  return HAPAIR_OUTSIDE;
}

int tell(const ClientError& failure, char* error, size_t error_bytes) {
  if (error != nullptr && error_bytes > 0) {
    const std::size_t n = std::min(failure.text.size(), error_bytes - 1);
    std::memcpy(error, failure.text.data(), n);
    error[n] = '\0';
  }
  return value_of(failure.kind);
}

Port* port_of(hapair_client* client, unsigned port) {
  return client->ports && port < client->ports->size() ? &(*client->ports)[port] : nullptr;
}

unsigned char* bytes_of(std::span<std::byte> memory, uint64_t* bytes) {
  if (bytes != nullptr) *bytes = memory.size();
  return reinterpret_cast<unsigned char*>(memory.data());
}

void copy_text(std::string_view text, std::span<char> into) {
  std::ranges::fill(into, '\0');
  (void)text.copy(into.data(), into.size() - 1);
}

hapair_partner partner_in(const hapair::ccm::PairViewLayout& view) {
  hapair_partner partner{};
  partner.state = view.agent.partner_state;
  partner.connected = view.partner.connected;
  partner.proven_down = view.agent.partner_proven_down;
  partner.phase = static_cast<int>(view.partner.phase);
  std::ranges::copy(view.partner.boot_id, partner.boot_id);
  partner.heartbeat = view.heartbeat;
  partner.heard_at_ns = view.heard_at_ns;
  copy_text(partner.state == HAPAIR_PARTNER_UNKNOWN ? "unknown" : hapair::ccm::name_in(view.agent.partner_state_name),
            partner.state_name);
  copy_text(text_of(view.partner.phase), partner.phase_name);
  return partner;
}

class WatchCallbacks final : public hapair::ccm::PairWatchHandler {
 public:
  WatchCallbacks(const hapair_watch_callbacks& callbacks, void* user) : callbacks_(callbacks), user_(user) {}
  void partner_changed(const hapair::ccm::PairViewLayout& view) override {
    const hapair_partner partner = partner_in(view);
    if (callbacks_.partner_changed != nullptr) callbacks_.partner_changed(user_, &partner);
  }
  void permit_changed(const hapair::ccm::PoolPermitLayout& permit) override {
    if (callbacks_.permit_changed == nullptr) return;
    const std::string pool(hapair::ccm::name_in(permit.pool));
    callbacks_.permit_changed(user_, pool.c_str(), static_cast<int>(permit.permit), permit.epoch);
  }

 private:
  hapair_watch_callbacks callbacks_;
  void* user_;
};

class Callbacks final : public hapair::ccm::PortHandler {
 public:
  Callbacks(const hapair_port_callbacks* callbacks, void* user)
      : callbacks_(callbacks != nullptr ? *callbacks : hapair_port_callbacks{}), user_(user) {}
  void partner_ready(std::size_t port) override {
    if (callbacks_.partner_ready != nullptr) callbacks_.partner_ready(user_, static_cast<unsigned>(port));
  }
  void port_moved(std::size_t port) override {
    if (callbacks_.port_moved != nullptr) callbacks_.port_moved(user_, static_cast<unsigned>(port));
  }
  void partner_gone(std::size_t port, bool left) override {
    if (callbacks_.partner_gone != nullptr) callbacks_.partner_gone(user_, static_cast<unsigned>(port), left ? 1 : 0);
  }
  void completed(std::size_t port, const hapair::ccm::PortDone& done) override {
    if (callbacks_.completed == nullptr) return;
    callbacks_.completed(user_, static_cast<unsigned>(port), done.id, static_cast<int>(done.result));
  }
  void received(std::size_t port, std::span<const std::byte> message) override {
    if (callbacks_.received == nullptr) return;
    callbacks_.received(user_, static_cast<unsigned>(port), message.data(), message.size());
  }

 private:
  hapair_port_callbacks callbacks_;
  void* user_;
};

int refuse(const char* text, char* error, size_t error_bytes) {
  return tell({.kind = ClientError::Kind::refused, .text = text}, error, error_bytes);
}

int share_event_fd(hapair_client* client, char* error, size_t error_bytes) {
  if (!client->ports || !client->watch || client->ports->also_wake_for(client->watch->event_fd())) return HAPAIR_OK;
  return tell({.text = hapair::errno_text("epoll_ctl")}, error, error_bytes);
}

int open_ports(hapair_client* client, const hapair_ports_request& request, hapair::ccm::PortsRequest wanted,
               unsigned patience_ms, char* error, size_t error_bytes) {
  if (client->ports) return refuse("this client already has its ports", error, error_bytes);
  wanted.ports = request.ports;
  wanted.memory_bytes = request.memory_bytes;
  wanted.staging_bytes = request.staging_bytes;
  wanted.partner_reads = request.partner_reads != 0;
  wanted.partner_writes = request.partner_writes != 0;
  auto ports = client->client.request_ports(wanted, std::chrono::milliseconds(patience_ms));
  if (!ports) return tell(ports.error(), error, error_bytes);
  client->ports.emplace(std::move(*ports));
  if (wanted.ends_with_process) client->owner = ::getpid();
  return share_event_fd(client, error, error_bytes);
}

}  // namespace

extern "C" {

hapair_client* hapair_client_open(const char* socket, const char* name, unsigned pace_ms, unsigned patience_ms,
                                  int* why, char* error, size_t error_bytes) {
  const auto result = [&](int value) {
    if (why != nullptr) *why = value;
  };
  auto client = hapair::ccm::Client::connect(socket, name, std::chrono::milliseconds(pace_ms),
                                             std::chrono::milliseconds(patience_ms));
  if (!client) {
    result(tell(client.error(), error, error_bytes));
    return nullptr;
  }
  auto* opened = new (std::nothrow) hapair_client{std::move(*client)};
  result(opened != nullptr ? HAPAIR_OK : tell({.text = "out of memory"}, error, error_bytes));
  return opened;
}

void hapair_client_close(hapair_client* client) {
  if (client == nullptr || (client->owner != 0 && client->owner != ::getpid())) return;
  client->client.leave();
  if (client->ports) client->ports->close();
  delete client;
}

void hapair_beat(hapair_client* client) { client->client.beat(); }
void hapair_progress(hapair_client* client, uint64_t completed, uint32_t outstanding, uint32_t stall_limit_ms) {
  client->client.progress({completed, outstanding, std::chrono::milliseconds(stall_limit_ms)});
}
int hapair_alive(hapair_client* client) { return client->client.alive() ? 1 : 0; }

int hapair_ports_open(hapair_client* client, const struct hapair_ports_request* request, unsigned patience_ms,
                      char* error, size_t error_bytes) {
  return open_ports(client, *request, {}, patience_ms, error, error_bytes);
}

int hapair_ports_open_with(hapair_client* client, const struct hapair_ports_request* request,
                           const struct hapair_ports_options* options, unsigned patience_ms, char* error,
                           size_t error_bytes) {
  if (options == nullptr || options->size != sizeof *options)
    return refuse("the options have an unknown size; set it to sizeof(struct hapair_ports_options)", error,
                  error_bytes);
  hapair::ccm::PortsRequest wanted{.direct = options->direct != 0 ? hapair::ccm::open_direct_fabric : nullptr,
                                   .awaits_dispatch = true,
                                   .ends_with_process = true};
  for (std::size_t port = 0; port < HAPAIR_MAX_PORTS; ++port) {
    if (options->files[port] == nullptr) continue;
    if (*options->files[port] == '\0') return refuse("a port's file name is empty", error, error_bytes);
    wanted.files.at(port) = options->files[port];
  }
  return open_ports(client, *request, std::move(wanted), patience_ms, error, error_bytes);
}

int hapair_ports_direct(const hapair_client* client) { return client->ports && client->ports->direct() ? 1 : 0; }

int hapair_port_contents(hapair_client* client, unsigned port) {
  const Port* const one = port_of(client, port);
  return one != nullptr ? static_cast<int>(one->contents()) : HAPAIR_CONTENTS_NEW;
}

int hapair_port_save(hapair_client* client, unsigned port, char* error, size_t error_bytes) {
  const Port* const one = port_of(client, port);
  if (one == nullptr) {
    (void)refuse("there is no such port", error, error_bytes);
    return HAPAIR_OUTSIDE;
  }
  const auto saved = one->save();
  return saved ? HAPAIR_OK : tell({.text = saved.error()}, error, error_bytes);
}

unsigned char* hapair_port_memory(hapair_client* client, unsigned port, uint64_t* bytes) {
  const Port* const one = port_of(client, port);
  return one != nullptr ? bytes_of(one->memory(), bytes) : nullptr;
}

unsigned char* hapair_port_staging(hapair_client* client, unsigned port, uint64_t* bytes) {
  const Port* const one = port_of(client, port);
  return one != nullptr ? bytes_of(one->staging(), bytes) : nullptr;
}

int hapair_port_ready(hapair_client* client, unsigned port, uint64_t* bytes) {
  const Port* const one = port_of(client, port);
  if (one == nullptr || !one->partner().ready) return 0;
  if (bytes != nullptr) *bytes = one->partner().memory_bytes;
  return 1;
}

int hapair_port_write(hapair_client* client, unsigned port, uint64_t id, const void* local, size_t bytes,
                      uint64_t remote) {
  Port* const one = port_of(client, port);
  if (one == nullptr) return HAPAIR_OUTSIDE;
  return value_of(one->write(id, {static_cast<const std::byte*>(local), bytes}, remote));
}

int hapair_port_read(hapair_client* client, unsigned port, uint64_t id, void* local, size_t bytes, uint64_t remote) {
  Port* const one = port_of(client, port);
  if (one == nullptr) return HAPAIR_OUTSIDE;
  return value_of(one->read(id, {static_cast<std::byte*>(local), bytes}, remote));
}

int hapair_port_send(hapair_client* client, unsigned port, uint64_t id, const void* message, size_t bytes) {
  Port* const one = port_of(client, port);
  if (one == nullptr) return HAPAIR_OUTSIDE;
  return value_of(one->send(id, {static_cast<const std::byte*>(message), bytes}));
}

void hapair_flush(hapair_client* client) {
  if (client->ports) client->ports->flush();
}

int hapair_event_fd(const hapair_client* client) {
  if (client->ports) return client->ports->event_fd();
  return client->watch ? client->watch->event_fd() : -1;
}

size_t hapair_dispatch(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user) {
  return hapair_wait(client, callbacks, user, 0);
}

size_t hapair_wait(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user, int patience_ms) {
  size_t calls = 0;
  if (client->ports) {
    Callbacks handler(callbacks, user);
    calls = client->ports->dispatch(handler, std::chrono::milliseconds(patience_ms));
  } else if (patience_ms != 0) {
    pollfd waiting{hapair_event_fd(client), POLLIN, 0};
    (void)::poll(&waiting, 1, patience_ms);
  }
  if (!client->watch) return calls;
  WatchCallbacks handler(client->watch_callbacks, user);
  const size_t changes = client->watch->dispatch(handler);
  if (changes > 0) hapair_flush(client);
  return calls + changes;
}

size_t hapair_poll(hapair_client* client, const struct hapair_port_callbacks* callbacks, void* user) {
  Callbacks handler(callbacks, user);
  return client->ports ? client->ports->poll(handler) : 0;
}

int hapair_watch_open(hapair_client* client, const struct hapair_watch_callbacks* callbacks, unsigned patience_ms,
                      char* error, size_t error_bytes) {
  if (client->watch) return refuse("this client already watches the pair", error, error_bytes);
  auto watch = client->client.watch_pair(std::chrono::milliseconds(patience_ms));
  if (!watch) return tell(watch.error(), error, error_bytes);
  client->watch.emplace(std::move(*watch));
  if (callbacks != nullptr) client->watch_callbacks = *callbacks;
  return share_event_fd(client, error, error_bytes);
}

void hapair_partner_get(hapair_client* client, struct hapair_partner* partner) {
  *partner = partner_in(client->watch ? client->watch->view() : hapair::ccm::PairViewLayout());
}

int hapair_pool_permit(hapair_client* client, const char* pool, uint64_t* epoch) {
  const auto permit = client->watch ? client->watch->permit(pool) : hapair::ccm::PoolPermitLayout();
  if (epoch != nullptr) *epoch = permit.epoch;
  return static_cast<int>(permit.permit);
}

int hapair_follow_root() { return hapair::ccm::follow_root() ? 1 : 0; }

}  // extern "C"
