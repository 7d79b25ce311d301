#include "agent/history/outage_causes.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::history {
namespace {

using agent::PoolEvent;
using agent::PoolState;
using v1::Cause;

// A transition of this node's pool. In the text, {0} is this node and {1} its partner.
struct CauseRow {
  PoolEvent event;
  PoolState to;
  Cause::Kind kind;
  const char* text;
};

constexpr const char* kStopped = "stopped by an operator";
constexpr const char* kInStandby = "{0} was put in standby";
constexpr const char* kShutDown = "{0} or its hapaird was shut down";

constexpr auto kCauseRows = std::to_array<CauseRow>({
    {PoolEvent::operator_giveback, PoolState::stopping, Cause::PLANNED, "moved to {1}"},
    {PoolEvent::partner_wants, PoolState::stopping, Cause::PLANNED, "moved to {1}"},
    {PoolEvent::operator_takeover, PoolState::requesting, Cause::PLANNED, "moved to {0}"},
    {PoolEvent::giveback_due, PoolState::stopping, Cause::PLANNED, "given back to {1} automatically"},
    {PoolEvent::operator_stop, PoolState::stopping, Cause::PLANNED, kStopped},
    {PoolEvent::standby, PoolState::stopping, Cause::PLANNED, kInStandby},
    {PoolEvent::shutdown, PoolState::stopping, Cause::PLANNED, kShutDown},
    {PoolEvent::cluster_demote, PoolState::stopping, Cause::PLANNED, "Pacemaker stopped it on {0}"},
    {PoolEvent::cluster_order, PoolState::requesting, Cause::PLANNED, "Pacemaker moved it to {0}"},
    {PoolEvent::partner_released, PoolState::acquiring, Cause::UNKNOWN, "{1} handed it over"},
    {PoolEvent::partner_answered, PoolState::acquiring, Cause::UNKNOWN, "it ran on neither node, and {0} started it"},
    {PoolEvent::partner_down, PoolState::claiming, Cause::UNPLANNED, "{1} stopped responding"},
    {PoolEvent::partner_rebooted, PoolState::claiming, Cause::UNPLANNED, "{1} rebooted without handing it over"},
    {PoolEvent::partner_stuck, PoolState::claiming, Cause::UNPLANNED, "{1} could not stop it"},
    {PoolEvent::operator_takeover, PoolState::claiming, Cause::UNPLANNED, "taken over from {1}, which did not respond"},
    {PoolEvent::operator_force, PoolState::claiming, Cause::UNPLANNED, "taken over from {1} by force"},
    {PoolEvent::cluster_order, PoolState::claiming, Cause::UNPLANNED, "{1} stopped responding"},
    {PoolEvent::resource_lost, PoolState::stopping, Cause::UNPLANNED, "a resource failed on {0}"},
    {PoolEvent::start_failed, PoolState::stopping, Cause::UNPLANNED, "a resource failed to start on {0}"},
    {PoolEvent::stop_failed, PoolState::failed, Cause::UNPLANNED, "a resource failed to stop on {0}"},
    {PoolEvent::network_lost, PoolState::stopping, Cause::UNPLANNED, "the client network failed on {0}"},
    {PoolEvent::copy_lost, PoolState::stopping, Cause::UNPLANNED, "the copy on {0} was no longer current"},
    {PoolEvent::lease_lost, PoolState::stopping, Cause::UNPLANNED, "the lease of {0} expired"},
    {PoolEvent::superseded, PoolState::stopping, Cause::UNPLANNED, "{1} had taken it over"},
    {PoolEvent::poisoned, PoolState::stopping, Cause::UNPLANNED, "{1} ordered {0} to stop its pools"},
    {PoolEvent::evacuate, PoolState::stopping, Cause::UNPLANNED, "{0} had to be reset for another pool"},
});

Cause make_cause(Cause::Kind kind, std::string text) {
  Cause cause;
  cause.set_kind(kind);
  cause.set_text(std::move(text));
  return cause;
}

std::optional<Cause> plain_cause(const control::v1::RecordEntry& event, const NodeNames& nodes) {
  if (event.kind() == event_kind::kResourceRestarting)
    return make_cause(Cause::UNPLANNED, fmt::format("on {}, {}", nodes.own, event.text()));
  if (event.kind() == event_kind::kCommand && event_field(event, "operation") == "resource restart")
    return make_cause(Cause::PLANNED, "a resource was restarted on " + nodes.own);
  if (event.kind() != event_kind::kPoolState) return std::nullopt;
  const std::string trigger = event_field(event, "event");
  const std::string to = event_field(event, "to");
  const auto* row =
      std::ranges::find_if(kCauseRows, [&](const CauseRow& each) { return trigger == each.event && to == each.to; });
  if (row == kCauseRows.end()) return std::nullopt;
  return make_cause(row->kind, fmt::format(fmt::runtime(row->text), nodes.own, nodes.partner));
}

Cause held_cause(const control::v1::StatusReply& status, std::string text, std::string_view kind,
                 const std::string& subject) {
  Cause cause = make_cause(Cause::PLANNED, std::move(text));
  for (const control::v1::Hold& hold : status.health().holds()) {
    if (hold.kind() != kind || hold.subject() != subject) continue;
    cause.set_by(hold.by());
    cause.set_reason(hold.reason());
  }
  return cause;
}

}  // namespace

std::string event_field(const control::v1::RecordEntry& event, std::string_view name) {
  const auto found = std::ranges::find(event.fields(), name, &control::v1::Field::name);
  return found == event.fields().end() ? "" : found->value();
}

std::optional<Cause> cause_in(const control::v1::RecordEntry& event, const NodeNames& nodes) {
  auto cause = plain_cause(event, nodes);
  if (cause) cause->set_decision(event.decision());
  return cause;
}

Cause cause_in(const control::v1::StatusReply& status, const control::v1::PoolStatus& pool) {
  if (pool.stopped()) return held_cause(status, kStopped, "stopped", pool.name());
  if (pool.replication().writes_held()) return make_cause(Cause::UNPLANNED, "writes waited for the other copy");
  if (status.partner_status().verdict() == heartbeat::Verdict::leaving)
    return make_cause(Cause::PLANNED, fmt::format(fmt::runtime(kShutDown), status.partner()));
  if (std::ranges::count(status.standby(), pool.owner()) > 0)
    return held_cause(status, fmt::format(fmt::runtime(kInStandby), pool.owner()), "standby", pool.owner());
  return {};
}

Cause cause_of_doubt(const control::v1::StatusReply& status, const control::v1::PoolStatus& pool) {
  if (pool.stopped() || status.partner_status().verdict() == heartbeat::Verdict::leaving) return cause_in(status, pool);
  return make_cause(Cause::UNPLANNED, status.partner() + " stopped responding");
}

}  // namespace hapair::history
