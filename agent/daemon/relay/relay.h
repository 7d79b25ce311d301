// Passes control requests, reports and storage records between the two hapairds over a CCM port. No takeover waits for
// it.
//
// The port exists only while it is needed, so a healthy pair without `address` resources uses none of ccmd's ports. A
// node that has a request says so in its status (NodeField::relay_wanted), and the partner then opens its end.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/base/os/event_source.h"
#include "agent/daemon/relay/frame.h"
#include "agent/daemon/relay/relay_port.h"
#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// The bit of NodeField::mixed_high without which 0.5.0 would not encrypt its frames. Wire format.
inline constexpr std::uint32_t kDecryptsRelay = 1U << 31U;

class Relay {
 public:
  struct Hooks {
    std::function<control::v1::Reply(const control::v1::Request&)> answer;
    std::function<void()> wanted_changed;
    std::function<void(std::string_view)> connections;  // receives the partner's list of client connections
    std::function<void(const control::v1::NodeReport&)> report;
    std::function<void(std::string_view)> storage_records;
  };

  // The references must outlive this. `run_id` identifies this run of hapaird.
  Relay(sd_event* loop, const Clock& clock, const ccm::PairConfig& pair, std::uint64_t run_id, Hooks hooks);

  // Starts a request, or polls it if the request has a ticket. Each reply is returned only once.
  control::v1::PartnerReply ask(const control::v1::PartnerRequest& request);
  // Returns false if nothing was sent, as when the port is busy or down. Each call keeps the port open for a minute.
  bool send_connections(std::optional<std::string> encoded);
  bool send_report(const control::v1::NodeReport& report);
  bool send_storage_records(std::string encoded);
  // Call with the values from the partner's authenticated status.
  void on_partner_status(std::uint64_t run_id, bool wants_relay);
  [[nodiscard]] bool wanted() const { return wanted_until_.has_value(); }

 private:
  struct Ticket {
    Instant deadline;
    std::optional<control::v1::Reply> reply{};
  };

  control::v1::PartnerReply begin(const control::v1::Request& request);
  std::expected<void, std::string> send(RelayFrame::Kind kind, std::uint64_t ticket, std::string payload);
  std::expected<void, std::string> open_port();
  std::expected<void, std::string> want_port(Duration time);
  void on_frame(const std::string& bytes);
  void tidy();

  sd_event* loop_;
  const Clock& clock_;
  const ccm::PairConfig& pair_;
  std::uint64_t run_id_;
  Hooks hooks_;
  std::unique_ptr<RelayPort> port_;
  EventSource timer_;
  std::map<std::uint64_t, Ticket> tickets_;
  std::uint64_t sequence_ = 0;
  std::optional<Instant> wanted_until_;
  std::uint64_t partner_run_id_ = 0;
  std::uint64_t partner_sequence_ = 0;
  bool partner_wants_ = false;
};

}  // namespace hapair::agent
