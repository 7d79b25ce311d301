#include "agent/health/alerts/pair_alerts.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <string_view>
#include <utility>

#include "agent/base/os/process.h"
#include "agent/core/model/event_kinds.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using Kind = ClusterAlert::Kind;

constexpr std::int64_t kOk = 0;  // OCF Resource Agent API 1.1, "Exit status codes"
constexpr std::int64_t kError = 1;
constexpr std::int64_t kNotRunning = 7;
constexpr std::int64_t kFenceFailed = -201;  // Pacemaker's "generic error" of a fence

std::string field_of(const Record& record, std::string_view name) {
  for (const auto& [key, value] : record.fields) {
    if (key == name) return value;
  }
  return {};
}

// Parses the field took_ms, such as "812.345".
std::optional<std::int64_t> took_of(const Record& record) {
  const std::string text = field_of(record, "took_ms");
  std::int64_t ms = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), ms);
  return error == std::errc{} ? std::optional(ms) : std::nullopt;
}

std::string number_of(const std::optional<std::int64_t>& value) { return value ? std::to_string(*value) : ""; }

// As Pacemaker's usual timestamp-format, "%H:%M:%S.%06N", in local time.
std::string timestamp_of(std::int64_t wall_us) {
  const std::time_t seconds = wall_us / 1'000'000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  std::array<char, 16> text{};
  std::strftime(text.data(), text.size(), "%H:%M:%S", &local);
  return fmt::format("{}.{:06}", text.data(), wall_us % 1'000'000);
}

// True if this state change shows that the pool no longer runs here. A change to `probing` counts only after
// `stopping`, because after a failure it is unknown what runs until the probe has finished.
bool comes_to_rest(std::string_view from, std::string_view to) {
  if (to == text_of(PoolState::probing)) return from == text_of(PoolState::stopping);
  static constexpr std::array kMayRun{PoolState::starting, PoolState::serving, PoolState::stopping,
                                      PoolState::releasing, PoolState::failed};
  return std::ranges::none_of(kMayRun, [to](PoolState state) { return to == text_of(state); });
}

}  // namespace

PairAlerts::PairAlerts(NodeName self, NodeName partner, const std::vector<FenceDeviceConfig>& devices)
    : self_(self), partner_(partner) {
  know(devices);
}

void PairAlerts::know(const std::vector<FenceDeviceConfig>& devices) {
  actions_.clear();
  for (const FenceDeviceConfig& device : devices) actions_[device.name] = text_of(device.action);
}

std::optional<ClusterAlert> PairAlerts::take(const Record& record) {
  if (record.kind == event_kind::kVerdict) return take_verdict(record);
  if (record.kind == event_kind::kFenceConfirmed || record.kind == event_kind::kFenceFailed) return take_fence(record);
  if (record.kind == event_kind::kPoolServing || record.kind == event_kind::kPoolState) return take_pool(record);
  if (record.kind == event_kind::kResourceFailed || record.kind == event_kind::kResourceRestarting)
    return take_resource(record);
  if (record.kind == event_kind::kResourceUnusable) return take_resource(record);
  if (record.kind == event_kind::kHealthChanged)
    return ClusterAlert{
        .kind = Kind::attribute, .node = self_.text(), .task = field_of(record, "level"), .desc = record.text};
  if (record.kind == event_kind::kResourceStray) {
    // As Pacemaker reports a probe that finds a resource running where it should be stopped.
    ClusterAlert alert = resource_alert(record.pool.text() + "/" + field_of(record, "resource"), "monitor", kOk);
    alert.target_rc = kNotRunning;
    alert.desc = record.text;
    return alert;
  }
  return std::nullopt;
}

// Only the verdicts below cause an alert. The others do not show that the partner is lost.
std::optional<ClusterAlert> PairAlerts::take_verdict(const Record& record) {
  const std::string verdict = field_of(record, "verdict");
  const bool lost = verdict == heartbeat::Verdict::unreachable || verdict == heartbeat::Verdict::hung ||
                    verdict == heartbeat::Verdict::panicked || verdict == heartbeat::Verdict::rebooted;
  if ((!lost && verdict != heartbeat::Verdict::alive) || lost == lost_) return std::nullopt;
  lost_ = lost;
  return ClusterAlert{
      .kind = Kind::node, .node = partner_.text(), .task = "", .desc = lost ? "lost" : "member", .resource = ""};
}

ClusterAlert PairAlerts::take_fence(const Record& record) const {
  const bool confirmed = record.kind == event_kind::kFenceConfirmed;
  const std::string device = field_of(record, "device");
  const auto action = actions_.find(device);
  ClusterAlert alert{.kind = Kind::fencing,
                     .node = partner_.text(),
                     .task = action == actions_.end() ? "off" : action->second,  // no device: an operator confirmed
                     .desc = "",
                     .resource = "",
                     .rc = confirmed ? kOk : kFenceFailed};
  alert.desc =
      fmt::format("Operation {} of {} by {} for hapaird@{}: {} (ref=hapair-{}-{})", alert.task, alert.node,
                  self_.view(), self_.view(), confirmed ? "OK" : record.text, record.decision, ns_of(record.when));
  return alert;
}

// A restarted hapaird does not repeat the start alert of a running pool. A failed stop is always reported.
std::optional<ClusterAlert> PairAlerts::take_pool(const Record& record) {
  const std::string pool = record.pool.text();
  const auto known = runs_.find(record.pool);
  const bool runs = known != runs_.end() && known->second;
  if (record.kind == event_kind::kPoolServing) {
    const bool found = known == runs_.end() && field_of(record, "permit") == "held";
    runs_[record.pool] = true;
    if (runs || found) return std::nullopt;
    ClusterAlert alert = resource_alert(pool, "start", kOk);
    alert.exec_time_ms = took_of(record);
    return alert;
  }
  const std::string from = field_of(record, "from");
  const std::string to = field_of(record, "to");
  if (to == text_of(PoolState::failed)) {
    runs_[record.pool] = true;
    return resource_alert(pool, "stop", kError);
  }
  if (!runs || !comes_to_rest(from, to)) return std::nullopt;
  runs_[record.pool] = false;
  return resource_alert(pool, "stop", kOk);
}

ClusterAlert PairAlerts::take_resource(const Record& record) const {
  const bool restarts = record.kind == event_kind::kResourceRestarting;
  const std::string action = field_of(record, "action");
  const bool not_running = restarts && field_of(record, "outcome") == text_of(ActionOutcome::not_running);
  ClusterAlert alert =
      resource_alert(record.pool.text() + "/" + field_of(record, "resource"),
                     action.empty() || restarts ? "monitor" : action, not_running ? kNotRunning : kError);
  alert.exec_time_ms = took_of(record);
  return alert;
}

ClusterAlert PairAlerts::resource_alert(std::string resource, std::string task, std::int64_t rc) const {
  return {.kind = Kind::resource,
          .node = self_.text(),
          .task = std::move(task),
          .desc = std::string(ocf_meaning(rc)),
          .resource = std::move(resource),
          .rc = rc,
          .target_rc = kOk,
          .status = 0,
          .interval_ms = 0};
}

std::vector<std::string> alert_environment(const ClusterAlert& alert, const AlertAgentConfig& agent,
                                           std::uint64_t sequence, const std::string& version) {
  std::vector<std::string> out = usual_environment();
  const auto set = [&](const char* name, const std::string& value) { out.push_back(std::string(name) + "=" + value); };
  set("CRM_alert_kind", std::string(text_of(alert.kind)));
  set("CRM_alert_version", version);
  set("CRM_alert_recipient", agent.recipient);
  set("CRM_alert_node_sequence", std::to_string(sequence));
  set("CRM_alert_timestamp", timestamp_of(alert.wall_us));
  set("CRM_alert_timestamp_epoch", std::to_string(alert.wall_us / 1'000'000));
  set("CRM_alert_timestamp_usec", fmt::format("{:06}", alert.wall_us % 1'000'000));
  set("CRM_alert_node", alert.node);
  set("CRM_alert_desc", alert.desc);
  if (alert.kind == Kind::attribute) {
    set("CRM_alert_attribute_name", "hapair-health");
    set("CRM_alert_attribute_value", alert.task);
  } else if (alert.kind != Kind::node) {
    set("CRM_alert_task", alert.task);
    set("CRM_alert_rc", number_of(alert.rc));
  }
  if (alert.kind == Kind::resource) {
    set("CRM_alert_rsc", alert.resource);
    set("CRM_alert_target_rc", number_of(alert.target_rc));
    set("CRM_alert_status", number_of(alert.status));
    set("CRM_alert_interval", number_of(alert.interval_ms));
    set("CRM_alert_exec_time", number_of(alert.exec_time_ms.value_or(0)));
  }
  for (const auto& [name, value] : agent.options) set(name.c_str(), value);
  return out;
}

}  // namespace hapair::agent
