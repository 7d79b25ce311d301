#include "agent/tools/render/summary_text.h"

#include <fmt/core.h>
#include <algorithm>
#include <vector>
#include "agent/base/os/text.h"
#include "agent/core/model/service_state.h"
#include "agent/tools/render/health_text.h"
#include "agent/tools/render/node_state_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using control::v1::PoolSummary;
using google::protobuf::RepeatedPtrField;
std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

Tone service_tone(const std::string& state) {
  using agent::ServiceState;
  if (state == ServiceState::serving) return Tone::good;
  return state == ServiceState::moving || state == ServiceState::stopped ? Tone::caution : Tone::bad;
}

std::string address_cell(const PoolSummary& pool) {
  if (pool.addresses().empty()) return "-";
  return pool.addresses(0) + (pool.addresses_size() == 1 ? "" : fmt::format(" (+{})", pool.addresses_size() - 1));
}

std::string node_table(const control::v1::Health& health, const Style& style) {
  std::vector<TableRow> rows{{"NODE", "STATE", "POOLS"}};
  for (const auto& node : health.nodes())
    rows.push_back({node.name(), node_state_text(node.state()),
                    std::to_string(std::ranges::count(health.pools(), node.name(), &PoolSummary::node))});
  return table_text(rows, style);
}

std::string holds_text(const RepeatedPtrField<control::v1::Hold>& holds, const Style& style) {
  constexpr std::size_t kIndent = 12;
  std::string out;
  for (const auto& hold : holds) {
    std::string text =
        hold.text() + (hold.has_left_ns() ? " for another " + duration_text(hold.left_ns()) : " with no time limit");
    if (!hold.reason().empty()) text += ": " + hold.reason();
    if (!hold.by().empty()) text += ", set by " + hold.by();
    out += toned(padded("  hold", kIndent), Tone::caution, style) + wrapped(text, kIndent, style.width) + "\n" +
           std::string(kIndent, ' ') + "To end it, " + hold.release() + "\n";
  }
  return out;
}

// A finding that only repeats a hold is left out. An outage that nobody asked for is shown, even if a hold prolongs it.
std::string attention_text(const RepeatedPtrField<control::v1::HealthFinding>& findings,
                           const RepeatedPtrField<control::v1::Hold>& holds, const Style& style) {
  RepeatedPtrField<control::v1::HealthFinding> shown;
  for (const auto& finding : findings) {
    const bool outage = finding.check() == "pool" && !finding.planned();
    if (outage || std::ranges::count(holds, finding.next_step(), &control::v1::Hold::release) == 0)
      *shown.Add() = finding;
  }
  return findings_text(shown, style) + holds_text(holds, style);
}

std::string job_text(const control::v1::ResourceStatus& resource) {
  const control::v1::JobStatus& job = resource.job();
  if (resource.state() != "running") return job.timer() + " waits for the pool";
  const std::string time = wall_text(job.last_success_wall_us(), true);
  return job.timer() + (job.running() ? " is running, and" : "") +
         (job.last_success_wall_us() == 0 ? " has not succeeded yet"
                                          : " last succeeded at " + time.substr(0, time.rfind('.')) + " UTC");
}

}  // namespace

std::string table_text(const std::vector<TableRow>& rows, const Style& style) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], columns_of(row[i]));
  }
  std::string out;
  for (const TableRow& row : rows) {
    std::string text;
    for (std::size_t i = 0; i < row.size(); ++i) text += row[i] + std::string(widths[i] + 2 - columns_of(row[i]), ' ');
    text.erase(text.find_last_not_of(' ') + 1);
    out += (out.empty() ? toned(text, Tone::dim, style) : text) + "\n";
  }
  return out;
}

std::string pool_table(const RepeatedPtrField<PoolSummary>& pools, const Style& style, bool with_space) {
  std::vector<TableRow> rows{{"POOL", "NODE", "STATE", "SERVICE", "ADDRESS", "CLIENTS", "HOME"}};
  const bool replicates =
      std::ranges::any_of(pools, [](const PoolSummary& pool) { return !pool.replication().empty(); });
  const bool has_space = with_space && std::ranges::any_of(pools, &PoolSummary::has_free_bytes);
  if (has_space) rows.front().emplace_back("FREE");
  if (replicates) rows.front().emplace_back("REPLICATION");
  for (const PoolSummary& pool : pools) {
    const bool known = pool.state() != agent::ServiceState::unknown;  // otherwise its last node may be dead
    rows.push_back({pool.name(), or_dash(known ? pool.node() : ""),
                    toned(pool.state(), service_tone(pool.state()), style), or_dash(pool.service()), address_cell(pool),
                    pool.has_clients() ? std::to_string(pool.clients()) : "-", pool.home()});
    if (has_space) rows.back().push_back(pool.has_free_bytes() ? bytes_text(pool.free_bytes()) : "-");
    if (replicates) rows.back().push_back(or_dash(pool.replication()));
  }
  return table_text(rows, style);
}

std::string summary_text(const control::v1::StatusReply& status, const Style& style) {
  const control::v1::Health& health = status.health();
  std::string attention = attention_text(health.findings(), health.holds(), style);
  const bool advised = std::ranges::any_of(health.findings(), [&status](const auto& finding) {
    return finding.next_step() == status.to_do() || (finding.node() == status.node() && !finding.pool().empty());
  });
  if (!status.to_do().empty() && !advised && !health.planned())
    attention += fmt::format("\n{}\nNext: {}\n",
                             wrapped("On " + status.node() + ": " + status.reason(), 0, style.width), status.to_do());
  return verdict_text(health, style) + "\n" + node_table(health, style) + "\n" + pool_table(health.pools(), style) +
         (status.has_setup() ? "\n" + wrapped(status.setup().text(), 0, style.width) + "\n" : "") +
         (attention.empty() ? "" : "\n" + attention);
}

std::string pool_details_text(const control::v1::PoolDetails& details, const Style& style) {
  const PoolSummary& pool = details.pool();
  RepeatedPtrField<PoolSummary> alone;
  *alone.Add() = pool;
  std::vector<TableRow> rows{{"RESOURCE", "TYPE", "STATE ON " + details.resources_on(), "RESTARTS", "LAST FAILURE"}};
  for (const auto& each : details.resources())
    rows.push_back(
        {each.name(), each.type(), each.state(), std::to_string(each.restarts()), or_dash(each.last_reason())});
  std::vector<std::string> jobs;
  for (const auto& each : details.resources()) {
    if (each.has_job()) jobs.push_back(job_text(each));
  }
  constexpr std::size_t kIndent = 11;
  const std::string clients = !pool.has_clients()   ? "unknown"
                              : pool.clients() == 0 ? "none"
                                                    : joined(pool.client_addresses());
  const std::string attention = attention_text(details.findings(), details.holds(), style);
  return pool_table(alone, style) + "\n" + table_text(rows, style) +
         "\nAddresses: " + wrapped(or_dash(joined(pool.addresses())), kIndent, style.width) +
         (pool.exports().empty() ? "" : "\nExports:   " + joined(pool.exports(), "\n" + std::string(kIndent, ' '))) +
         (pool.has_free_bytes() ? fmt::format("\nSpace:     {} free of {}", bytes_text(pool.free_bytes()),
                                              bytes_text(pool.used_bytes() + pool.free_bytes()))
                                : "") +
         (jobs.empty() ? "" : "\nJobs:      " + joined(jobs, "\n" + std::string(kIndent, ' '))) +
         "\nClients:   " + wrapped(clients, kIndent, style.width) + "\n" + (attention.empty() ? "" : "\n" + attention);
}

}  // namespace hapair::cli
