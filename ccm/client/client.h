// The client library of ccmd, the cluster connection manager (CCM). A local process registers, sends heartbeats and
// reads observations of the partner; hapaird also publishes its pools. There are no exceptions or threads: the caller
// polls two descriptors. If a client dies, the partner sees it as gone, and the early channel stays up.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/client/pair_watch.h"
#include "ccm/client/ports.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {

// A client's I/O progress. Its storage counts as stalled if work is outstanding and none completes for `stall_limit`,
// even while heartbeats continue. With nothing outstanding it is idle and healthy. The limit is rounded to milliseconds
// and can be up to 49 days; zero turns the reports off. Count only work that does not wait for the partner, because the
// partner judges this node by it.
struct Progress {
  std::uint64_t completed = 0;    // since registration; any change counts as progress
  std::uint32_t outstanding = 0;  // begun and not completed
  Duration stall_limit{};
};

// The state of this node's hardware watchdog. If `armed`, it resets the node at most `bound` after a client's
// fed_until() deadline. Otherwise none is configured, or it is faulty (see self().watchdog), and nothing may rely on
// it.
struct WatchdogStanding {
  bool armed = false;
  Duration timeout{};  // the device's effective timeout
  Duration bound{};    // if the device keeps its timeout, which only a test can show
  bool container = false;
  decltype(WatchdogSelfLayout::device) device{};
};

class Client {
 public:
  // Registers with the CCM under `name` (at most 23 bytes). `pace` is this client's heartbeat interval. While nothing
  // changes, the client is also woken at that interval. Zero means a read-only client, which is woken for every
  // observation. Blocks for at most `patience`.
  static std::expected<Client, ClientError> connect(const std::string& socket_path, std::string_view name,
                                                    Duration pace, Duration patience);
  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;
  ~Client();  // without leave(), the partner sees this client as gone

  // Readable at once after a change, and otherwise at this client's pace. Call acknowledge_events(), then drain with
  // next().
  [[nodiscard]] int event_fd() const;
  void acknowledge_events();
  // Readable or hung up when the CCM closed the socket: it stopped, or it restarted. Then connect() again.
  [[nodiscard]] int socket_fd() const;
  [[nodiscard]] bool alive();

  // Gets the oldest unread observation; false if there is none. missed() counts those that were overwritten unread. The
  // client must not count such a gap as silence of the partner.
  bool next(ObservationLayout& into);
  [[nodiscard]] std::uint64_t missed() const;

  // The CCM's own status. Empty while the CCM is writing it.
  [[nodiscard]] std::optional<CcmSelfLayout> self() const;
  [[nodiscard]] Incarnation incarnation() const;  // of the CCM
  [[nodiscard]] std::uint64_t life() const;       // identifies this registration to the partner

  void beat();
  // Reports this client's progress to the partner with the next heartbeat. It may be called at any rate.
  void progress(const Progress& now);
  void publish(const AgentBlockLayout& agent);
  void publish(const AgentBlockLayout& agent, const AgentExtensionLayout& extension);
  // For hapaird: what watchers see.
  void publish(const AgentViewLayout& view);

  // Sets a deadline after which the watchdog is no longer fed, so that the node resets. Use it when the partner takes
  // over at that time and this client cannot guarantee to stop by then. The deadline holds until the next call, even if
  // the client dies or ccmd restarts. A new client of the same name replaces it with its first call. It is not in
  // effect until fed_until_taken() returns it.
  void fed_until(Instant until);
  // Clears the deadline. Call it when this client has stopped all that it serves.
  void fed_freely();
  // The deadline that the CCM has applied, which happens at its next heartbeat; empty if it was cleared. Before the
  // first fed_until(), returns the deadline that an earlier client of this name left.
  [[nodiscard]] std::optional<Instant> fed_until_taken() const;
  // Empty while the CCM is writing it.
  [[nodiscard]] std::optional<WatchdogStanding> watchdog() const;

  // For hapaird only. Orders the partner to stop all its pools (ccm/wire/poison.h), or with `resets` to reset at once.
  // Returns the number under which self().poison reports progress. Each call replaces the previous order.
  std::uint64_t ask_for_poison(bool resets);
  // Withdraws the order without waiting for an answer. A reset in progress continues.
  void withdraw_poison();
  // Answer the partner's poison order, whose `number` is in self().poison. "Obeyed" means that all pools have stopped
  // and that this is recorded on disk.
  void poison_obeyed(std::uint64_t number);
  void poison_not_obeyed(std::uint64_t number);

  // Asks the CCM to publish another boot phase; blocks at most `patience`.
  std::expected<void, ClientError> set_phase(BootPhase phase, Duration patience);
  // Makes the CCM read key_file again.
  std::expected<void, ClientError> reload_keys(Duration patience);
  // For hapaird: tells the partner that the configuration file was refused.
  void set_refused_config(bool refused);
  [[nodiscard]] const std::string& ccm_version() const;
  // Requests this client's ports, once per registration. Blocks for at most `patience`. A refusal states the limits.
  std::expected<Ports, ClientError> request_ports(const PortsRequest& request, Duration patience);
  // Call it once per registration. Blocks for at most `patience`. The result must not outlive this client.
  std::expected<PairWatch, ClientError> watch_pair(Duration patience);
  // Unregisters, so that the partner sees "left" instead of "gone".
  void leave();

 private:
  struct State;
  explicit Client(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace hapair::ccm
