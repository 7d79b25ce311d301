#include "agent/tools/cli/rails/rails_test_command.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <sstream>

#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/tools/cli/rails/rail_report.h"
#include "agent/tools/cli/setup/early_boot_survey.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/join.h"
#include "ccm/client/client.h"

namespace hapair::cli {
namespace {

constexpr Duration kRailWatch = std::chrono::seconds(3);
constexpr useconds_t kRailPollUs = 5'000;

// The probe needs the variables that select this node's configuration section and that configure the RDMA library.
void add_device_facts(const Common& common, std::vector<RailFindings>& rails) {
  if (std::ranges::find(rails, "verbs", &RailFindings::fabric) == rails.end()) return;
  const agent::ProcessResult probe = agent::run_to_end(
      {.argv = {agent::AgentPlaces::from_environment().ccm_program, "--config", common.config, "--probe-rails"},
       .environment = agent::inherited_environment(),
       .input = {},
       .timeout = std::chrono::seconds(60)});
  std::istringstream lines(probe.out);
  for (std::string name, key, value; lines >> name >> key && std::getline(lines, value);) {
    const auto rail = std::ranges::find(rails, name, &RailFindings::name);
    if (rail != rails.end()) rail->device[key] = agent::printable_line(value.erase(0, 1));
  }
  // iwpmd listens on UDP port 3935.
  const bool port_mapper = read_file("/proc/net/udp", 1 << 20).value_or("").contains(":0F5F ");
  for (RailFindings& rail : rails) {
    rail.port_mapper_runs = port_mapper;
    if (rail.fabric != "verbs" || !rail.device.empty()) continue;
    rail.device["error"] = "ccmd --probe-rails failed: " + agent::printable_line(probe.err + probe.reason);
  }
}

void take_rail_sample(const ccm::RailSelfLayout& first, const ccm::RailSelfLayout& now, RailTraffic& traffic) {
  traffic.last = static_cast<ccm::HandshakeState>(now.handshake);
  if (traffic.last <= ccm::HandshakeState::connected) traffic.furthest = std::max(traffic.furthest, traffic.last);
  if (now.last_error != 0) traffic.last_error = static_cast<ccm::FabricError>(now.last_error);
  traffic.errors = now.errors - first.errors;
}

void add_traffic(ccm::Client& client, std::vector<RailFindings>& rails) {
  const SystemClock clock;
  std::optional<ccm::CcmSelfLayout> first;
  std::array<RailTraffic, ccm::kMaxRails> traffic;
  ccm::ObservationLayout seen{};
  for (const Instant end = clock.now() + kRailWatch; clock.now() < end; ::usleep(kRailPollUs)) {
    while (client.next(seen)) {
      const bool page = seen.kind == static_cast<std::uint32_t>(ccm::ObservationKind::page);
      if (page && seen.round_trip_ns != 0 && seen.channel < traffic.size())
        traffic.at(seen.channel).round_trips_ns.push_back(seen.round_trip_ns);
    }
    const auto self = client.self();
    if (!self || self->beat == 0) continue;
    if (!first) first = self;
    for (std::size_t i = 0; i < traffic.size(); ++i)
      take_rail_sample(first->rails.at(i), self->rails.at(i), traffic.at(i));
  }
  for (std::size_t i = 0; first && i < traffic.size(); ++i) {
    const auto rail = std::ranges::find(rails, ccm::name_in(first->rails.at(i).name), &RailFindings::name);
    if (rail != rails.end()) rail->traffic = traffic.at(i);
  }
}

std::string early_boot_advice(const ccm::RailConfig& rail, const NodeSurvey& survey) {
  const auto interface = std::ranges::find(survey.interfaces, rail.address, &FoundInterface::address);
  if (interface == survey.interfaces.end()) return "";
  if (!interface->early_boot)
    return "it starts later, with the system's network, because " + interface->early_boot.error();
  const std::string first =
      interface->early_boot_change.empty() ? "" : "; before the next boot, " + interface->early_boot_change;
  if (rail.early_boot) return "configured" + first;
  return R"(not configured; to start it in the initramfs, add "early_boot": )" +
         early_boot_json(*interface->early_boot, rail.fabric == ccm::FabricKind::verbs) + first;
}

std::vector<RailFindings> configured_rails(const ccm::PairConfig& pair) {
  constexpr std::array kFabrics{"shm", "iwarp", "verbs"};
  const NodeSurvey survey = survey_node();
  std::vector<RailFindings> rails;
  rails.reserve(pair.rails.size());
  for (const ccm::RailConfig& rail : pair.rails) {
    rails.push_back({.name = rail.name.text(),
                     .fabric = kFabrics.at(static_cast<std::size_t>(rail.fabric)),
                     .early_boot = early_boot_advice(rail, survey),
                     .frame_loss = agent::probe_frames(rail.address, rail.partner_address)});
  }
  return rails;
}

}  // namespace

Exit test_rails(const Common& common) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return complain(common, {Exit::configuration, config.error().lines().front()});
  std::vector<RailFindings> rails = configured_rails(config->pair);
  add_device_facts(common, rails);
  auto client = ccm_client(common, "hapair-rails-test");
  if (client) {
    add_traffic(*client, rails);
    client->leave();
  } else if (client.error().exit != Exit::not_running) {
    return complain(common, client.error());
  }
  Json reports = Json::array();
  std::string text;
  for (RailFindings& rail : rails) {
    reports.push_back(rail_report(std::move(rail)));
    append_item(text, rail_report_text(reports.back(), style_of_terminal().width), "\n");
  }
  const bool ok = std::ranges::all_of(reports, [](const Json& report) { return report["ok"].get<bool>(); });
  if (common.json) {
    print_json({{"ok", ok}, {"rails", reports}});
  } else {
    print(text);
  }
  return ok ? Exit::ok : Exit::failed;
}

}  // namespace hapair::cli
