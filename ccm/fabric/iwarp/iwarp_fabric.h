// Fabric iwarp: iWARP over TCP in user space, on any network interface. The peer may be this code, a kernel's
// soft-iWARP or an RNIC. Each node serves its partner's connection and opens its own. Unlike with a kernel or a device,
// ccmd must run to answer reads; hapaird and the storage need not.
//
//   Condition                                        connect()       Operation, then connection
//   no interface has our address, or no carrier      link_down       link_down, lost (link_down)
//   no answer within retry_timeout or stall_timeout  retry_exceeded  retry_exceeded, lost (retry_exceeded)
//   the host refuses the port                        not_listening
//   the peer rejects, or uses another protocol       refused
//   the peer closes the connection, or dies          disconnected    disconnected, lost (disconnected)
//   the memory does not exist, or is forbidden                       remote_access, lost (remote_access)
//
// Only the partner's address may connect. If all slots are taken, place_for_newcomer() evicts a connection, and that is
// counted. A connection that arrives during a session is on probation until the session ends: it is evicted first, and
// its writes go to a spare page instead of the mailbox.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "ccm/base/ids.h"
#include "ccm/fabric/fabric.h"
#include "ccm/fabric/iwarp/connection.h"
#include "ccm/fabric/iwarp/tcp.h"
#include "ccm/fabric/own_connection.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

// The STags of this node's pages. An RDMA device chooses its own STags, and sends them when it accepts a connection.
inline constexpr std::uint32_t kStatusStag = 0x4841'0001;
inline constexpr std::uint32_t kMailboxStag = 0x4841'0002;

// TCP needs at least 200 ms to resend a lost segment, and may need several attempts. Beyond this time its backoff is so
// long that a new connection recovers sooner.
inline constexpr Duration kTcpStallTimeout = std::chrono::seconds(2);

struct IwarpSettings {
  std::string address;  // numeric, IPv4 or IPv6
  std::string partner_address;
  std::uint16_t service_port = 7480;
  Duration retry_timeout = std::chrono::milliseconds(50);  // for a connection attempt
  bool crc = true;
  Duration stall_timeout = kTcpStallTimeout;  // for an established connection
  bool direct = false;  // for ports in a consumer's process: no listener, and large writes are sent without a copy
};

struct IwarpCounters {
  std::uint64_t refused_address = 0;    // not from the partner's address
  std::uint64_t refused_limit = 0;      // evicted because all slots were taken
  std::uint64_t refused_malformed = 0;  // no MPA, or not hapair's request
  std::uint64_t other_versions = 0;     // the part of refused_malformed that came from another hapair version
  std::uint64_t refused_silent = 0;     // connected but sent no request
  std::uint64_t terminated = 0;         // a protocol violation, answered with a Terminate
};

class IwarpFabric final : public Fabric {
 public:
  explicit IwarpFabric(IwarpSettings settings);
  ~IwarpFabric() override;

  std::expected<void, std::string> open() override;
  [[nodiscard]] std::span<std::byte> status_memory() override { return {pages_.get(), kPageBytes}; }
  [[nodiscard]] std::span<std::byte> mailbox_memory() override { return {pages_.get() + kPageBytes, kPageBytes}; }

  void connect(Instant now) override;
  void drop(Instant now) override;
  void set_session(bool stands) override;
  bool post_read(Instant now, OperationId id, RemotePage page, std::size_t offset, std::span<std::byte> into) override;
  bool post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                  std::span<const std::byte> from) override;
  std::size_t poll(Instant now, std::span<FabricEvent> into) override;
  [[nodiscard]] int poll_fd() const override { return service_ ? service_->epoll.get() : -1; }
  void wake_for(Wakes what) override;
  // Measured on writes once there has been one, because a read may wait for the partner's next heartbeat.
  [[nodiscard]] Duration last_round_trip() const override { return round_trip_; }
  [[nodiscard]] std::string_view kind() const override { return "iwarp"; }
  [[nodiscard]] std::uint64_t remote_address(RemotePage page) const override { return remote(page, 0).offset; }
  [[nodiscard]] const IwarpCounters& counters() const { return counters_; }
  [[nodiscard]] std::string_view device() const override { return settings_.address; }
  std::optional<Instant> take_look() override { return std::exchange(look_, std::nullopt); }
  [[nodiscard]] std::uint64_t other_versions() const override { return counters_.other_versions; }
  [[nodiscard]] std::uint64_t turned_away() const override {
    return counters_.refused_address + counters_.refused_limit + counters_.refused_malformed +
           counters_.refused_silent + counters_.terminated;
  }

 private:
  struct Inbound {
    explicit Inbound(std::size_t max_payload) : connection(max_payload) {}
    iwarp::Connection connection;
    Instant active;  // when it last moved data
    std::uint64_t moved = 0;
    std::uint64_t answered = 0;
    bool on_probation = false;
    std::array<iwarp::Region, 2> regions;
  };

  void take_ready(Instant now);
  void accept_all(Instant now);
  Inbound* place_for_newcomer(Instant now);
  void keep_newest_writer();
  void set_probation(Inbound& inbound, bool on_probation);
  void work_inbound(Inbound& inbound, Instant now);
  void close_inbound(Inbound& inbound);
  void work_outbound(Instant now);
  void check_times(Instant now);
  void collect(Instant now);
  void end_outbound(FabricError why);
  iwarp::RemoteBuffer remote(RemotePage page, std::size_t offset) const;

  static constexpr std::size_t kInbound = 4;

  IwarpSettings settings_;
  std::optional<iwarp::Service> service_;  // set by open()
  struct FreePages {
    void operator()(std::byte* pages) const;
  };
  std::unique_ptr<std::byte[], FreePages> pages_;  // status, mailbox and spare
  bool session_ = false;

  OwnConnection own_;
  Instant link_checked_at_;
  Instant polled_at_;
  Instant polled_before_;
  Duration round_trip_{};
  bool written_ = false;
  bool nudged_ = false;
  Wakes wakes_ = Wakes::everything;
  std::optional<Instant> look_;
  iwarp::Connection outbound_;
  std::array<Inbound, kInbound> inbound_;
  IwarpCounters counters_;
};

}  // namespace hapair::ccm
