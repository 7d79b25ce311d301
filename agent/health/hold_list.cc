#include "agent/health/hold_list.h"

#include <algorithm>
#include <tuple>
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/inhibition.h"
#include "agent/health/finding.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

using control::v1::Hold;
using control::v1::StatusReply;

Hold make_hold(std::string_view kind, const std::string& subject, const std::string& text, const std::string& release) {
  Hold hold;
  hold.set_kind(std::string(kind));
  hold.set_subject(subject);
  hold.set_text(text);
  hold.set_release(release);
  return hold;
}

// The next step of the finding that a hold of this node or pool causes.
std::string release_of(const FindingCode& code, const std::string& name) {
  return make_finding(code.kind(), name, "", {.pool = name}).next_step();
}

Hold shared_hold(const StatusReply& status, const HoldKey& key) {
  const std::string& name = key.subject;
  const auto hold = [&](const std::string& text, const std::string& release) {
    return make_hold(text_of(key.kind), name, name + text, release);
  };
  switch (key.kind) {
    case HoldKind::stopped:
      return hold(" is held stopped", release_of("pool-stopped", name));
    case HoldKind::pinned:
      return hold(
          " is pinned to " + std::ranges::find(status.pools(), name, &control::v1::PoolStatus::name)->pinned_to(),
          run_on("", "hapair pool clear " + name));
    case HoldKind::pool_maintenance:
      return hold(" is in maintenance", release_of("pool-maintenance", name));
    case HoldKind::standby:
      break;
  }
  return hold(" is in standby", release_of("node-standby", name));
}

Hold local_hold(const std::string& what, const std::string& node) {
  if (what == Inhibited::maintenance)
    return make_hold("maintenance", node, node + " is in maintenance", release_of("node-maintenance", node));
  return make_hold("no-" + what, node, "automatic " + what + " is disabled on " + node,
                   run_on(node, "hapair enable " + what));
}

// A hold that one of hapair's commands has set is ended by another command than usual.
void advise_on_release(const StatusReply& status, Hold& hold, control::v1::Health& health) {
  const bool outdated = &hold == outdated_file_hold(health);
  if (!outdated && cause_of(hold) != HoldCause::pair_stop) return;
  const std::string release =
      outdated ? run_on(hold.subject() == status.node() ? status.partner() : status.node(), "hapair apply")
               : run_on("", "hapair pair start");
  for (control::v1::HealthFinding& finding : *health.mutable_findings()) {
    if (finding.next_step() == hold.release() || (outdated && finding.next_step() == kApplyRightFile))
      finding.set_next_step(release);
  }
  hold.set_release(release);
}

}  // namespace

std::set<HoldKey> shared_holds(const StatusReply& status) {
  std::set<HoldKey> keys;
  for (const std::string& node : status.standby()) keys.insert({HoldKind::standby, node});
  for (const auto& pool : status.pools()) {
    if (pool.stopped()) keys.insert({HoldKind::stopped, pool.name()});
    if (pool.maintenance()) keys.insert({HoldKind::pool_maintenance, pool.name()});
    if (!pool.pinned_to().empty()) keys.insert({HoldKind::pinned, pool.name()});
  }
  return keys;
}

std::vector<Hold> own_holds(const StatusReply& status, const HoldNoteMap& notes) {
  std::vector<Hold> holds;
  for (const HoldKey& key : shared_holds(status)) {
    Hold& hold = holds.emplace_back(shared_hold(status, key));
    const auto note = notes.find(key);
    if (note == notes.end()) continue;
    hold.set_by(note->second.by);
    hold.set_reason(note->second.reason);
    set_cause(hold, note->second.cause);
    hold.set_since_wall_us(note->second.since_wall_us);
    if (const auto& ends = note->second.ends)
      hold.set_left_ns(std::max<std::int64_t>(ns_of(*ends) - status.now_ns(), 0));
  }
  for (const auto& inhibition : status.inhibitions()) {
    if (inhibition.what() == Inhibited::partner_maintenance) continue;
    Hold& hold = holds.emplace_back(local_hold(inhibition.what(), status.node()));
    if (cause_of(inhibition) == HoldCause::apply) hold.set_release(kFinishApply);
    hold.set_by(inhibition.by());
    hold.set_reason(inhibition.reason());
    set_cause(hold, cause_of(inhibition));
    hold.set_since_wall_us(inhibition.since_wall_us());
    if (inhibition.has_left_ns()) hold.set_left_ns(inhibition.left_ns());
  }
  return holds;
}

void list_holds(const StatusReply& status, const HealthFacts& facts, control::v1::Health& health) {
  std::vector<Hold> holds = own_holds(status, facts.hold_notes);
  bool maintenance = std::ranges::any_of(
      status.inhibitions(), [](const auto& each) { return each.what() == Inhibited::partner_maintenance; });
  for (const Hold& hold : facts.partner_report.holds()) {
    if (hold.kind().starts_with("no-") || (hold.kind() == "maintenance" && std::exchange(maintenance, false)))
      holds.push_back(hold);
  }
  if (maintenance) holds.push_back(local_hold("maintenance", status.partner()));
  std::ranges::sort(holds, {}, [](const Hold& hold) { return std::tie(hold.subject(), hold.kind()); });
  health.mutable_holds()->Add(holds.begin(), holds.end());
  for (Hold& hold : *health.mutable_holds()) advise_on_release(status, hold, health);
}

const Hold* outdated_file_hold(const control::v1::Health& health) {
  const auto found = std::ranges::find_if(health.holds(), [](const Hold& hold) {
    return hold.kind() == HoldKind::standby && marks_outdated_file(cause_of(hold));
  });
  return found == health.holds().end() ? nullptr : &*found;
}

bool held_by_apply(const StatusReply& status) {
  return std::ranges::count(status.inhibitions(), HoldCause::apply, cause_of<control::v1::InhibitionStatus>) > 0;
}

}  // namespace hapair::agent
