#include "agent/tools/render/rails_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <vector>

#include "agent/tools/render/heartbeat_text.h"
#include "agent/tools/render/watchdog_text.h"
#include "ccm/wire/port_channel.h"
#include "ccm/wire/session_block.h"
#include "proto/rails.pb.h"

namespace hapair::cli {
namespace {

using ccm::RailSelfLayout;

std::span<const RailSelfLayout> rails_of(const ccm::CcmSelfLayout& self) {
  return std::span(self.rails).first(std::min<std::size_t>(self.rail_count, self.rails.size()));
}

std::string_view state_of(const RailSelfLayout& rail, Instant now) {
  if (ccm::is_one_way(rail, now)) return "one-way";
  return ccm::text_of(static_cast<ccm::HandshakeState>(rail.handshake));
}

std::span<const ccm::NetworkSelfLayout> networks_of(const ccm::CcmSelfLayout& self) {
  return std::span(self.networks).first(std::min<std::size_t>(self.network_count, self.networks.size()));
}

// For a rail or a network.
template <class Channel>
std::string round_trips(const Channel& channel) {
  if (channel.round_trip_ns == 0) return "-";
  const auto us = [](std::uint64_t ns) { return static_cast<double>(ns) / 1000; };
  return fmt::format("{:.1f} / {:.1f} / {:.1f} / {:.1f} us", us(channel.round_trip_ns), us(channel.round_trip_min_ns),
                     us(channel.round_trip_mean_ns), us(channel.round_trip_max_ns));
}

std::uint64_t refused_by(const ccm::NetworkSelfLayout& network) {
  std::uint64_t sum = 0;
  for (std::size_t kind = 0; kind < network.refused.size(); ++kind) {
    if (!ccm::nobodys_fault(static_cast<ccm::BeatRefusal>(kind))) sum += network.refused.at(kind);
  }
  return sum;
}

std::string errors_of(const RailSelfLayout& rail) {
  const auto last = static_cast<ccm::FabricError>(rail.last_error);
  std::string text = std::to_string(rail.errors);
  if (last != ccm::FabricError::none) text += fmt::format(", now {}", ccm::text_of(last));
  return text;
}

std::span<const ccm::PortSelfLayout> ports_of(const ccm::CcmSelfLayout& self) {
  return std::span(self.ports).first(std::min<std::size_t>(self.port_count, self.ports.size()));
}

std::string_view state_of(const ccm::PortSelfLayout& port) {
  return ccm::text_of(static_cast<ccm::PortStandingState>(port.state));
}

bool is_ready(const ccm::PortSelfLayout& port) {
  return port.state == static_cast<std::uint8_t>(ccm::PortStandingState::ready);
}

std::string protection_of(const ccm::PortSelfLayout& port) {
  return is_ready(port) ? std::string(ccm::text_of(static_cast<ccm::PortProtection>(port.protection))) : "";
}

// The rail of a ready port; otherwise empty.
std::string rail_of(const ccm::CcmSelfLayout& self, const ccm::PortSelfLayout& port) {
  if (!is_ready(port) || port.rail >= self.rail_count || port.rail >= self.rails.size()) return {};
  return std::string(ccm::name_in(self.rails.at(port.rail).name));
}

// The first row is the heading. Cells in column `state` are colored by whether they equal `good`.
template <std::size_t N>
std::string table(const std::vector<std::array<std::string, N>>& rows, std::size_t state, std::string_view good,
                  const Style& style) {
  std::array<std::size_t, N> widths{};
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < N; ++i) widths.at(i) = std::max(widths.at(i), row.at(i).size());
  }
  std::string out;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < N; ++i) {
      const std::string cell = i + 1 < N ? padded(row.at(i), widths.at(i) + 2) : row.at(i);
      const bool toned_cell = i == state && &row != &rows.front();
      out += toned_cell ? toned(cell, row.at(i) == good ? Tone::good : Tone::bad, style) : cell;
    }
    out += "\n";
  }
  return out;
}

std::string session_text(const ccm::CcmSelfLayout& self) {
  const std::string_view software = ccm::name_in(self.partner_software);
  switch (static_cast<ccm::SessionState>(self.session)) {
    case ccm::SessionState::none:
      return "session: none, no contact with the partner yet";
    case ccm::SessionState::established:
      return fmt::format("session: protocol {}, the partner runs hapair {}", self.protocol, software);
    case ccm::SessionState::refused:
      return fmt::format(
          "session: refused, no protocol in common with the partner's hapair {}; install compatible versions",
          software.empty() ? "(older)" : software);
  }
  return {};
}

// Describes the heartbeat's CPU cost: "heartbeats every 10 ms use 1.9 % of a core".
std::string cost_text(const ccm::CcmSelfLayout& self) {
  const std::string beats = fmt::format("heartbeats every {:g} ms", self.pace_us / 1000.0);
  if (self.beat_cost_ppm == 0) return beats + "; their CPU cost is measured a few seconds after ccmd starts";
  return beats + fmt::format(" use {:.1f} % of a core", self.beat_cost_ppm / 10'000.0);
}

std::string networks_text(const ccm::CcmSelfLayout& self, Instant now, const Style& style) {
  if (networks_of(self).empty()) return {};
  std::vector<std::array<std::string, 9>> rows{{"NETWORK", "ADDRESS", "STATE", "ROUND TRIP last/min/mean/max",
                                                "INTERVAL", "SENT", "RECEIVED", "LOST", "REJECTED"}};
  for (const ccm::NetworkSelfLayout& network : networks_of(self)) {
    rows.push_back({std::string(ccm::name_in(network.name)), std::string(ccm::name_in(network.address)),
                    std::string(ccm::text_of(ccm::state_of(network, now))), round_trips(network),
                    fmt::format("{:g} ms", network.pace_us / 1000.0), std::to_string(network.sent),
                    std::to_string(network.heard), std::to_string(network.lost), std::to_string(refused_by(network))});
  }
  return "\n" + table(rows, 2, "beats", style);
}

std::string ports_text(const ccm::CcmSelfLayout& self, const Style& style) {
  if (ports_of(self).empty()) return {};
  std::vector<std::array<std::string, 9>> rows{
      {"PORT", "STATE", "RAIL", "MEMORY", "DONE", "FAILED", "BYTES", "MESSAGES", "PROTECTION"}};
  for (const ccm::PortSelfLayout& port : ports_of(self)) {
    const std::string rail = rail_of(self, port);
    rows.push_back({fmt::format("{}:{}", ccm::name_in(port.client), port.index), std::string(state_of(port)),
                    rail.empty() ? "-" : rail, std::to_string(port.memory_bytes), std::to_string(port.operations),
                    std::to_string(port.failed), std::to_string(port.bytes), std::to_string(port.messages),
                    is_ready(port) ? protection_of(port) : "-"});
  }
  return "\n" + table(rows, 1, "ready", style);
}

bool is_container(const ccm::WatchdogSelfLayout& watchdog) {
  return static_cast<ccm::WatchdogKind>(watchdog.kind) == ccm::WatchdogKind::container;
}

WatchdogSummary watchdog_of(const ccm::CcmSelfLayout& self) {
  return {.device = std::string(ccm::name_in(self.watchdog.device)),
          .state = std::string(ccm::text_of(static_cast<ccm::WatchdogState>(self.watchdog.state))),
          .problem = ccm::problem_of(self.watchdog),
          .timeout_ms = self.watchdog.timeout_ms,
          .fed_until_ns = self.watchdog.fed_until_ns,
          .fed_for = std::string(ccm::name_in(self.watchdog.fed_for)),
          .container = is_container(self.watchdog)};
}

void describe(const RailSelfLayout& rail, Instant now, rails_report::Rail& out) {
  out.set_name(std::string(ccm::name_in(rail.name)));
  out.set_fabric(std::string(ccm::name_in(rail.fabric)));
  out.set_device(std::string(ccm::name_in(rail.device)));
  out.set_handshake(std::string(ccm::text_of(static_cast<ccm::HandshakeState>(rail.handshake))));
  out.set_one_way(ccm::is_one_way(rail, now));
  out.set_since_ns(rail.since_ns);
  out.set_connected_in_us(rail.connected_in_us);
  out.set_sessions(rail.sessions);
  out.set_reads(rail.reads);
  out.set_writes(rail.writes);
  out.set_turned_away(rail.turned_away);
  out.set_ports_turned_away(rail.ports_turned_away);
  out.set_errors(rail.errors);
  out.set_last_error(std::string(ccm::text_of(static_cast<ccm::FabricError>(rail.last_error))));
  out.set_round_trip_ns(rail.round_trip_ns);
  out.set_round_trip_min_ns(rail.round_trip_min_ns);
  out.set_round_trip_mean_ns(rail.round_trip_mean_ns);
  out.set_round_trip_max_ns(rail.round_trip_max_ns);
  out.set_unanswered(rail.unanswered);
  out.set_mean_arrival_ns(rail.mean_arrival_ns);
  out.set_written_here(rail.written_here);
  out.set_written_here_at_ns(rail.written_here_at_ns);
}

template <class Kind, class Counts>
void describe_counts(const Counts& counts, google::protobuf::RepeatedPtrField<rails_report::NamedCount>& out) {
  for (std::size_t kind = 0; kind < counts.size(); ++kind) {
    rails_report::NamedCount& entry = *out.Add();
    entry.set_name(std::string(ccm::text_of(static_cast<Kind>(kind))));
    entry.set_count(counts.at(kind));
  }
}

void describe(const ccm::NetworkSelfLayout& network, Instant now, rails_report::Network& out) {
  out.set_name(std::string(ccm::name_in(network.name)));
  out.set_kind(network.is_disk != 0 ? "disk" : "udp");
  out.set_address(std::string(ccm::name_in(network.address)));
  out.set_state(std::string(ccm::text_of(ccm::state_of(network, now))));
  out.set_pace_us(network.pace_us);
  out.set_send_errno(network.send_errno);
  out.set_sent(network.sent);
  out.set_send_failed(network.send_failed);
  out.set_heard(network.heard);
  out.set_lost(network.lost);
  out.set_notices(network.notices);
  out.set_round_trip_ns(network.round_trip_ns);
  out.set_round_trip_min_ns(network.round_trip_min_ns);
  out.set_round_trip_mean_ns(network.round_trip_mean_ns);
  out.set_round_trip_max_ns(network.round_trip_max_ns);
  out.set_mean_arrival_ns(network.mean_arrival_ns);
  out.set_heard_at_ns(network.heard_at_ns);
  out.set_reached_at_ns(network.reached_at_ns);
  describe_counts<ccm::BeatRefusal>(network.refused, *out.mutable_refused());
  describe_counts<ccm::NoticeRefusal>(network.notices_refused, *out.mutable_notices_refused());
}

void describe(const ccm::CcmSelfLayout& self, const ccm::PortSelfLayout& port, rails_report::Port& out) {
  out.set_client(std::string(ccm::name_in(port.client)));
  out.set_index(port.index);
  out.set_state(std::string(state_of(port)));
  out.set_rail(rail_of(self, port));
  out.set_memory_bytes(port.memory_bytes);
  out.set_operations(port.operations);
  out.set_failed(port.failed);
  out.set_refused(port.refused);
  out.set_bytes(port.bytes);
  out.set_messages(port.messages);
  out.set_protection(protection_of(port));
}

void describe(const ccm::WatchdogSelfLayout& watchdog, rails_report::Watchdog& out) {
  out.set_device(std::string(ccm::name_in(watchdog.device)));
  out.set_state(std::string(ccm::text_of(static_cast<ccm::WatchdogState>(watchdog.state))));
  out.set_problem(ccm::problem_of(watchdog));
  out.set_timeout_ms(watchdog.timeout_ms);
  out.set_pretimeout_ms(watchdog.pretimeout_ms);
  out.set_bound_ms(ms_of(ccm::reset_bound_of(std::chrono::milliseconds(watchdog.timeout_ms))));
  out.set_cannot_stop(watchdog.cannot_stop != 0);
  out.set_container(is_container(watchdog));
  out.set_feeds(watchdog.feeds);
  out.set_slowest_feed_us(watchdog.slowest_feed_us);
  out.set_fed_at_ns(watchdog.fed_at_ns);
  out.set_fed_until_ns(watchdog.fed_until_ns);
  out.set_fed_for(std::string(ccm::name_in(watchdog.fed_for)));
}

}  // namespace

std::string rails_text(const ccm::CcmSelfLayout& self, Instant now, const Style& style) {
  std::vector<std::array<std::string, 9>> rows{
      {"RAIL", "FABRIC", "DEVICE", "STATE", "FOR", "ROUND TRIP last/min/mean/max", "READS", "REJECTED", "ERRORS"}};
  for (const RailSelfLayout& rail : rails_of(self)) {
    rows.push_back({std::string(ccm::name_in(rail.name)), std::string(ccm::name_in(rail.fabric)),
                    std::string(ccm::name_in(rail.device)), std::string(state_of(rail, now)),
                    duration_text(ns_of(now) - rail.since_ns), round_trips(rail), std::to_string(rail.reads),
                    std::to_string(rail.turned_away + rail.ports_turned_away), errors_of(rail)});
  }
  return table(rows, 3, "connected", style) + networks_text(self, now, style) + "\n" + session_text(self) + "\n" +
         cost_text(self) + "\n" + "watchdog: " + watchdog_text(watchdog_of(self), ns_of(now), style) + "\n" +
         ports_text(self, style);
}

Json rails_json(const ccm::CcmSelfLayout& self, Instant now) {
  rails_report::Rails report;
  report.set_now_ns(ns_of(now));
  for (const RailSelfLayout& rail : rails_of(self)) describe(rail, now, *report.add_rails());
  for (const ccm::NetworkSelfLayout& network : networks_of(self)) describe(network, now, *report.add_networks());
  for (const ccm::PortSelfLayout& port : ports_of(self)) describe(self, port, *report.add_ports());
  describe(self.watchdog, *report.mutable_watchdog());
  rails_report::Beats& beats = *report.mutable_beats();
  beats.set_count(self.beat);
  beats.set_pace_us(self.pace_us);
  beats.set_processor_ns(self.beat_cost_ns);
  beats.set_core_share(self.beat_cost_ppm / 1e6);
  rails_report::Session& session = *report.mutable_session();
  session.set_state(std::string(ccm::text_of(static_cast<ccm::SessionState>(self.session))));
  session.set_protocol(self.protocol);
  session.set_partner_software(std::string(ccm::name_in(self.partner_software)));
  return json_of(report);
}

std::string judgement_text(const OptionalStatus& agent, const Style& style) {
  if (!agent) return "\nthe partner's state is unavailable: " + agent.error() + "\n";
  const control::v1::PartnerStatus& partner = agent->partner_status();
  std::string out = fmt::format("\n{}: {}, {}\n", agent->partner(), partner.verdict(), suspicion_text(partner));
  for (const std::string& limits : limits_text(*agent, style)) out += limits + "\n";
  return out;
}

Json judgement_json(const OptionalStatus& agent) {
  if (!agent) return {{"judgement", nullptr}, {"no_judgement", agent.error()}};
  rails_report::Judgement judgement;
  judgement.set_verdict(agent->partner_status().verdict());
  judgement.set_suspicion(agent->partner_status().suspicion());
  *judgement.mutable_limits() = agent->partner_status().limits();
  *judgement.mutable_local_health() = agent->local_health();
  return {{"judgement", json_of(judgement)}, {"no_judgement", ""}};
}

}  // namespace hapair::cli
