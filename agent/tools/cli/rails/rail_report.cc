#include "agent/tools/cli/rails/rail_report.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

using ccm::FabricError;
using ccm::HandshakeState;

constexpr std::array kHandshakeSteps{"read the partner's status", "write a hello into its memory",
                                     "read its proof of the key", "confirm the session"};

// Remedies, keyed by a substring of the error. The last entry matches any error.
constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kDeviceRemedies{{
    {"rdma_create_event_channel",
     "Load the adapter's RDMA driver and rdma_ucm, and install ibverbs-providers. ibv_devinfo must list the device"},
    {"rdma_bind_addr",
     "Give the rail's address to an interface that \"rdma link\" lists, and install ibverbs-providers"},
    {"not the address of an RDMA device",
     "Use an interface that \"rdma link\" lists, or set the rail's fabric to iwarp"},
    {"ibv_reg_mr", "Raise the limit of locked memory (ulimit -l), or run the test as root"},
    {"", "Look for the driver's messages with dmesg, and update the adapter's firmware"},
}};

Json rail_problem(const std::string& what, std::string_view remedy) { return {{"what", what}, {"remedy", remedy}}; }

void add_device_problems(const RailFindings& findings, Json& problems) {
  const auto fact = [&](const char* key) { return findings.device.contains(key) ? findings.device.at(key) : ""; };
  if (const std::string error = fact("error"); !error.empty()) {
    const auto* found =
        std::ranges::find_if(kDeviceRemedies, [&](const auto& row) { return error.contains(row.first); });
    problems.push_back(rail_problem(error, found->second));
  }
  if (fact("port") == "down") {
    problems.push_back(rail_problem("ibv_query_port: the port is not active",
                                    "Check the cable. On InfiniBand, check that a subnet manager runs"));
  }
  if (const std::string port = fact("tcp_port_taken"); !port.empty()) {
    problems.push_back(
        rail_problem("bind: a program on this host listens on TCP port " + port + ", which the adapter uses",
                     "Move that program, or change the rail's service_port on both nodes"));
  }
  if (fact("transport") == "iWARP" && findings.port_mapper_runs) {
    problems.push_back(rail_problem("iwpmd maps the rail to a port that a partner in its initramfs cannot find",
                                    "Run systemctl mask --now iwpmd on both nodes, then hapair restart"));
  }
}

std::string_view remedy_for(FabricError error) {
  switch (error) {
    case FabricError::link_down:
      return "Check that an interface has the rail's address and a link";
    case FabricError::not_listening:
      return "Start ccmd on the partner, and compare service_port on both nodes";
    case FabricError::refused:
    case FabricError::remote_access:
      return "Compare the rail's addresses and fabric on both nodes, and run this test on the partner";
    case FabricError::none:
      return "Run this test on the partner: its own connection to this node must work too";
    case FabricError::retry_exceeded:
    case FabricError::deadline:
    case FabricError::disconnected:
      break;
  }
  return "Check partner_address, the firewall, and that MTU, VLAN and traffic class match on both nodes and the switch";
}

std::size_t steps_passed(const RailTraffic& traffic) {
  return traffic.last == HandshakeState::refused ? 2 : static_cast<std::size_t>(traffic.furthest);
}

void add_traffic_problems(const RailTraffic& traffic, Json& problems) {
  const std::size_t passed = steps_passed(traffic);
  const std::string error =
      traffic.last_error == FabricError::none ? "" : fmt::format(": {}", ccm::text_of(traffic.last_error));
  if (traffic.last == HandshakeState::refused) {
    problems.push_back(rail_problem("the partner has another key, name or version",
                                    "Compare hapair key status and hapair version on both nodes"));
  } else if (passed < kHandshakeSteps.size()) {
    problems.push_back(
        rail_problem(fmt::format("step {} did not complete{}", passed + 1, error), remedy_for(traffic.last_error)));
  } else if (traffic.errors > 0 || traffic.last != HandshakeState::connected) {
    problems.push_back(
        rail_problem("the connection was lost during the test" + error, remedy_for(FabricError::disconnected)));
  }
}

Json handshake_steps(const std::optional<RailTraffic>& traffic) {
  Json steps = Json::array();
  for (std::size_t step = 0; step < kHandshakeSteps.size(); ++step) {
    const char* result = "not-reached";
    if (traffic && step <= steps_passed(*traffic)) result = step < steps_passed(*traffic) ? "ok" : "failed";
    steps.push_back({{"what", kHandshakeSteps.at(step)}, {"result", result}});
  }
  return steps;
}

Json percentiles_of(std::vector<std::uint64_t> samples) {
  if (samples.empty()) return {{"n", 0}};
  std::ranges::sort(samples);
  const auto at = [&](std::size_t percent) { return samples[(samples.size() * percent + 99) / 100 - 1]; };
  return {{"n", samples.size()}, {"min", samples.front()}, {"p50", at(50)},
          {"p90", at(90)},       {"p99", at(99)},          {"max", samples.back()}};
}

std::string device_line(const Json& device) {
  const std::string windows = device["memory_windows"];
  return fmt::format("{} ({}, firmware {}), port {}, read depth {}, {}", device.value("device", ""),
                     device.value("transport", ""), device.value("firmware", ""), device.value("port", ""),
                     device.value("read_depth", ""), windows == "yes" ? "memory windows" : "no memory windows");
}

std::string latency_line(const Json& round_trip) {
  std::string line;
  for (const char* key : {"min", "p50", "p90", "p99", "max"}) {
    line += fmt::format("{} {:.1f} us, ", key, round_trip[key].get<double>() / 1000);
  }
  return line + fmt::format("n = {}", round_trip["n"].get<int>());
}

}  // namespace

Json rail_report(RailFindings findings) {
  Json problems = Json::array();
  add_device_problems(findings, problems);
  if (const auto& loss = findings.frame_loss)
    problems.push_back(rail_problem("the link " + agent::frame_loss_text(*loss), agent::frame_loss_remedy(*loss)));
  if (findings.traffic) {
    add_traffic_problems(*findings.traffic, problems);
  } else {
    problems.push_back(rail_problem("ccmd is not running with this rail, so the handshake was not tested",
                                    "Run systemctl restart ccmd on both nodes. ccmd alone starts no pool"));
  }
  return {{"name", findings.name},
          {"fabric", findings.fabric},
          {"ok", problems.empty()},
          {"device", findings.device},
          {"handshake", handshake_steps(findings.traffic)},
          {"round_trip_ns", percentiles_of(std::move(findings.traffic).value_or(RailTraffic()).round_trips_ns)},
          {"early_boot", findings.early_boot},
          {"problems", problems}};
}

std::string rail_report_text(const Json& report, std::size_t width) {
  constexpr std::size_t kIndent = 14;
  std::string text = fmt::format("rail {} ({}): {}\n", report.value("name", ""), report.value("fabric", ""),
                                 report["ok"].get<bool>() ? "passed" : "FAILED");
  const auto add = [&](const std::string& label, const std::string& value) {
    text += fmt::format("  {:<12}{}\n", label, wrapped(value, kIndent, width));
  };
  if (report["device"].contains("device")) add("device", device_line(report["device"]));
  int number = 0;
  for (const Json& step : report["handshake"]) {
    add(fmt::format("step {}", ++number), step.value("what", "") + ": " + step.value("result", ""));
  }
  if (report["round_trip_ns"]["n"] != 0) add("round trip", latency_line(report["round_trip_ns"]));
  if (const std::string early_boot = report["early_boot"]; !early_boot.empty()) add("early boot", early_boot);
  for (const Json& problem : report["problems"]) {
    add("problem", problem["what"]);
    add("remedy", problem["remedy"]);
  }
  return text;
}

}  // namespace hapair::cli
