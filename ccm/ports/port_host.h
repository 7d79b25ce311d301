// Runs the ports of all local clients on all rails. The session in ccmd's loop issues commands, and this class executes
// them on a separate thread (port_thread.h), so that client traffic cannot delay heartbeats. It never blocks.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/random.h"
#include "ccm/base/time.h"
#include "ccm/fabric/port_fabric.h"
#include "ccm/ports/hosted_port.h"
#include "ccm/session/session.h"

namespace hapair::ccm {

// For each port, a descriptor for its memory, or -1.
using PortFiles = std::array<int, kMaxClientPorts>;
inline constexpr PortFiles kNoPortFiles{-1, -1, -1, -1};

struct PortCommand {
  enum class Kind : std::uint8_t { create, destroy, expose, conceal, connect, drop, tell };
  Kind kind = Kind::tell;
  PortRef port;            // create and destroy apply to all ports of the slot
  std::uint64_t life = 0;  // identifies the client's registration
  PortWants wants;         // for create
  std::uint64_t staging_bytes = 0;
  PortMode mode;
  PortFiles files = kNoPortFiles;  // allocate_ports() closes them
  RailId rail;
  std::uint32_t exposure = 0;
  PortToken token{};
  PortProtection protection = PortProtection::token;
  PortStanding standing;
};

// The memory for a create command. It blocks while the kernel provides the pages.
using PortAllocation = std::expected<std::vector<PortMemory>, std::string>;
PortAllocation allocate_ports(const PortCommand& command);

struct PortNews {
  enum class Kind : std::uint8_t {
    created,        // the descriptors are in `grant`
    not_created,    // `text` says why
    connected,      // the connect command succeeded
    not_connected,  // the connect command failed, or the connection has ended
    not_exposed,    // `text` says why
    broken,         // the client's ports are closed; `text` says what it did
  };
  // The descriptors to pass to the client. PortHost owns them until the destroy command.
  struct Grant {
    int kick = -1;  // the client writes it after submitting
    int wake = -1;  // ccmd writes it after adding completions
    std::array<int, kMaxClientPorts> memory{};
    std::array<int, kMaxClientPorts> control{};
  };
  Kind kind = Kind::created;
  PortRef port;
  std::uint64_t life = 0;
  std::uint32_t exposure = 0;
  PortWants wants;
  Grant grant;
  std::array<char, 128> text{};
};

class PortHost {
 public:
  // `fabrics` has an open fabric for each rail. They and `random` outlive this. The clients' eventfds are added to
  // `epoll`.
  PortHost(std::span<PortFabric* const> fabrics, Random& random, int epoll);

  // A create command blocks. To avoid that, call allocate_ports() on another thread, and then create().
  void carry_out(Instant now, const PortCommand& command);
  void create(const PortCommand& command, PortAllocation allocation);
  // The ports that have ended. Destroying them frees their memory, which can take long.
  std::vector<std::unique_ptr<HostedPort>> take_retired() { return std::exchange(retired_, {}); }
  // Polls every fabric, serves every client, and wakes the clients that have new completions.
  void turn(Instant now);
  std::optional<PortNews> next_update();
  [[nodiscard]] bool idle() const;     // there are no ports
  [[nodiscard]] bool waiting() const;  // some port needs polling
  // Afterwards no fabric accesses any port's memory.
  void close_all(Instant now);

  // Zeros if the port does not exist.
  [[nodiscard]] PortTraffic traffic(PortRef port) const;

 private:
  struct Client {
    std::uint64_t life = 0;  // 0: free
    Fd kick;
    Fd wake;
    bool broken_reported = false;
  };
  static constexpr std::size_t kPlaces = 4 * kMaxPorts;  // includes ended ports with outstanding operations

  [[nodiscard]] HostedPort* find(const PortCommand& command) const;
  [[nodiscard]] HostedPort* live(PortRef port) const;
  PortId new_id(const HostedPort& port);
  std::expected<void, std::string> make_ports(const PortCommand& command, PortAllocation allocation, PortNews& news);
  void destroy(Instant now, std::uint8_t slot);
  void expose(const PortCommand& command, HostedPort& port);
  void conceal(Instant now, HostedPort& port);
  void connect(Instant now, const PortCommand& command, HostedPort& port);
  void report(ConnectionNews news, const HostedPort& port);
  void poll(Instant now, PortFabric& fabric, int rounds);
  void take(Instant now, const PortEvent& event);
  void tell(PortNews::Kind kind, const HostedPort& port, std::uint32_t exposure, const std::string& text = {});
  void close_broken(Instant now, const HostedPort& broken);

  std::vector<PortFabric*> fabrics_;
  Random* random_;
  int epoll_;
  std::array<Client, kMaxClients> clients_;
  std::array<std::unique_ptr<HostedPort>, kPlaces> places_;
  std::vector<std::unique_ptr<HostedPort>> retired_;
  std::uint64_t next_serial_ = 1;
  std::deque<PortNews> news_;
};

}  // namespace hapair::ccm
