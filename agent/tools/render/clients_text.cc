#include "agent/tools/render/clients_text.h"

#include <fmt/core.h>

#include <algorithm>

#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "ccm/wire/names.h"
#include "ccm/wire/port_channel.h"

namespace hapair::cli {
namespace {

constexpr std::int64_t kNsPerUs = 1000;

std::string time_text(std::uint64_t us) { return duration_text(static_cast<std::int64_t>(us) * kNsPerUs); }

std::string bytes_text(std::uint64_t bytes) {
  constexpr std::uint64_t kMib = std::uint64_t{1} << 20;
  if (bytes < kMib) return fmt::format("{:g} KiB", static_cast<double>(bytes) / 1024.0);
  return fmt::format("{:.4g} MiB", static_cast<double>(bytes) / static_cast<double>(kMib));
}

std::string beats_text(const ClientRow& client, const Style& style) {
  if (client.pace_us == 0) return "none";
  std::string pace = "every " + time_text(client.pace_us);
  if (client.silent_after_us > 0) pace += ", timeout " + time_text(client.silent_after_us);
  if (client.state != ccm::ClientState::registered) return pace + " until it exited";
  return client.beats == false ? toned("stopped; expected " + pace, Tone::bad, style) : pace;
}

std::string work_text(const ClientRow& client, const Style& style) {
  if (client.stall_limit_ms == 0) return "not reported";
  std::string text = fmt::format("{} done, {} outstanding, stall timeout {}", client.completed, client.outstanding,
                                 duration_text(static_cast<std::int64_t>(client.stall_limit_ms) * kNsPerMs));
  if (client.outstanding > 0 && client.limit_us > 0) text += ", last progress " + time_text(client.stands_us) + " ago";
  return client.stalled ? toned("stalled: " + text, Tone::bad, style) : text;
}

std::string port_text(const PortRow& port) {
  return fmt::format("port {} {}{}, {}", port.index, port.state, port.rail.empty() ? "" : " over " + port.rail,
                     bytes_text(port.memory_bytes));
}

std::string rail_name(const ccm::CcmSelfLayout& ccm, std::size_t rail) {
  const bool known = rail < ccm.rail_count && rail < ccm.rails.size();
  return known ? std::string(ccm::name_in(ccm.rails.at(rail).name)) : "";
}

ClientRow* find(std::vector<ClientRow>& clients, std::string_view name) {
  const auto it = std::ranges::find_if(clients, [name](const ClientRow& each) { return each.name == name; });
  return it == clients.end() ? nullptr : &*it;
}

}  // namespace

std::vector<ClientRow> client_rows(const ClientSlots& before, const ClientSlots& after, Duration apart,
                                   std::string_view self) {
  // A client's heartbeat is judged only after three intervals, because it may be sent late and read late.
  constexpr int kDue = 3;
  std::vector<ClientRow> rows;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const ccm::ClientSlotLayout& slot = after.at(i);
    const auto state = static_cast<ccm::ClientState>(slot.state);
    const bool only_looked = slot.pace_us == 0 && slot.stall_limit_ms == 0 && state != ccm::ClientState::registered;
    if (state == ccm::ClientState::none || only_looked || ccm::name_in(slot.name) == self) continue;
    ClientRow row{.name = std::string(ccm::name_in(slot.name)),
                  .state = std::string(text_of(state)),
                  .pace_us = slot.pace_us,
                  .beat = slot.beat,
                  .beats = {},
                  .completed = slot.completed,
                  .outstanding = slot.outstanding,
                  .stall_limit_ms = slot.stall_limit_ms,
                  .ports = {}};
    const bool same = before.at(i).life == slot.life;
    const bool moved = before.at(i).beat != slot.beat;
    const bool due = apart >= kDue * std::chrono::microseconds(slot.pace_us);
    if (slot.pace_us != 0 && same && (moved || due)) row.beats = moved;
    rows.push_back(std::move(row));
  }
  return rows;
}

void add_own_ports(const ccm::CcmSelfLayout& ccm, std::vector<ClientRow>& clients) {
  for (std::size_t i = 0; i < std::min<std::size_t>(ccm.port_count, ccm.ports.size()); ++i) {
    const ccm::PortSelfLayout& port = ccm.ports.at(i);
    ClientRow* client = find(clients, ccm::name_in(port.client));
    if (client == nullptr) continue;
    const auto state = static_cast<ccm::PortStandingState>(port.state);
    client->ports.push_back({.index = port.index,
                             .state = std::string(text_of(state)),
                             .rail = state == ccm::PortStandingState::ready ? rail_name(ccm, port.rail) : "",
                             .memory_bytes = port.memory_bytes});
  }
}

void add_partners_ports(const ccm::StatusPageLayout& page, const ccm::CcmSelfLayout& ccm,
                        std::vector<ClientRow>& clients) {
  for (std::size_t i = 0; i < std::min<std::size_t>(page.session.port_count, page.session.ports.size()); ++i) {
    const ccm::SessionPortLayout& port = page.session.ports.at(i);
    if (port.slot >= page.clients.size()) continue;
    ClientRow* client = find(clients, ccm::name_in(page.clients.at(port.slot).name));
    if (client == nullptr) continue;
    const bool open = port.exposure != 0;
    client->ports.push_back({.index = port.index,
                             .state = open ? "open" : "closed",
                             .rail = open ? rail_name(ccm, port.rail) : "",
                             .memory_bytes = port.memory_bytes});
  }
}

void add_judgement(const control::v1::StatusReply& agent, std::vector<ClientRow>& clients) {
  for (const auto& limit : agent.partner_status().limits()) {
    ClientRow* client = find(clients, ccm::kAgentClientName);
    if (client != nullptr && limit.what() == "agent") client->silent_after_us = limit.limit_us();
  }
  for (const auto& judged : agent.partner_status().clients()) {
    ClientRow* client = find(clients, judged.name());
    if (client == nullptr) continue;
    client->stands_us = judged.stands_us();
    client->limit_us = judged.limit_us();
    client->stalled = judged.stalled();
    if (client->pace_us != 0 && !judged.beats()) client->beats = false;
  }
}

std::string clients_text(const std::vector<NodeClients>& nodes, const Style& style) {
  constexpr std::size_t kIndent = 4;
  std::string out;
  for (const NodeClients& node : nodes) {
    const std::string whose = node.partner ? "partner" : "this node";
    append_item(out, (node.node.empty() ? whose : node.node + " (" + whose + ")") + "\n", "\n");
    if (!node.problem.empty()) out += "  " + toned(wrapped(node.problem, 2, style.width), Tone::bad, style) + "\n";
    if (node.problem.empty() && node.clients.empty()) out += "  no consumer is registered with its CCM\n";
    for (const ClientRow& client : node.clients) {
      const Tone tone = client.state == ccm::ClientState::registered ? Tone::good : Tone::caution;
      out += fmt::format("  {}: {}\n", client.name, toned(client.state, tone, style));
      out += "    " + wrapped("heartbeat: " + beats_text(client, style), kIndent, style.width) + "\n";
      out += "    " + wrapped("I/O: " + work_text(client, style), kIndent, style.width) + "\n";
      for (const PortRow& port : client.ports) out += "    " + wrapped(port_text(port), kIndent, style.width) + "\n";
    }
  }
  return out;
}

Json clients_json(const std::vector<NodeClients>& nodes) {
  Json out = Json::array();
  for (const NodeClients& node : nodes) {
    Json clients = Json::array();
    for (const ClientRow& client : node.clients) {
      Json ports = Json::array();
      for (const PortRow& port : client.ports) {
        ports.push_back(
            {{"index", port.index}, {"state", port.state}, {"rail", port.rail}, {"memory_bytes", port.memory_bytes}});
      }
      clients.push_back({{"name", client.name},
                         {"state", client.state},
                         {"pace_us", client.pace_us},
                         {"beat", client.beat},
                         {"beats", client.beats ? Json(*client.beats) : Json(nullptr)},
                         {"completed", client.completed},
                         {"outstanding", client.outstanding},
                         {"stall_limit_ms", client.stall_limit_ms},
                         {"silent_after_us", client.silent_after_us},
                         {"stands_us", client.stands_us},
                         {"limit_us", client.limit_us},
                         {"stalled", client.stalled},
                         {"ports", std::move(ports)}});
    }
    out.push_back(
        {{"node", node.node}, {"partner", node.partner}, {"problem", node.problem}, {"clients", std::move(clients)}});
  }
  return {{"nodes", std::move(out)}};
}

}  // namespace hapair::cli
