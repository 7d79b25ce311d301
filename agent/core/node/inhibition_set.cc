#include "agent/core/node/inhibition_set.h"

#include <algorithm>
#include <chrono>
#include <string>

namespace hapair::agent {

InhibitionSet::InhibitionSet(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store)
    : config_(config), out_(out), lifecycle_(lifecycle), store_(store) {}

const Inhibition& InhibitionSet::set(Instant now, Inhibited what, std::string_view by, std::string_view reason,
                                     WallTime length, HoldCause cause) {
  const WallTime wall = lifecycle_.wall(now);
  return edit(what) = {.on = true,
                       .since = wall,
                       .length = length,
                       .until = wall + length,
                       .ends = now + length,
                       .by = std::string(by.substr(0, kByBytes)),
                       .reason = std::string(reason.substr(0, kReasonBytes)),
                       .cause = cause};
}

void InhibitionSet::set_by_agent(Instant now, Inhibited what, std::string_view reason) {
  if (get(what).on && !end_of(what)) return;
  edit(what) = {.on = true,
                .since = lifecycle_.wall(now),
                .ends = {},
                .by = "hapaird",
                .reason = std::string(reason.substr(0, kReasonBytes))};
}

void InhibitionSet::end(Instant now, const msg::InhibitionEnded& end) {
  edit(end.what) = {};
  out_.log(now, 0, end);
}

bool InhibitionSet::end_expired(Instant now) {
  const bool was_in_maintenance = in_maintenance();
  for (std::size_t i = 0; i < kInhibited; ++i) {
    const auto what = static_cast<Inhibited>(i);
    if (const auto at = end_of(what); at && now >= *at) end(now, {what, msg::InhibitionEnd::expired});
  }
  return was_in_maintenance && !in_maintenance();
}

void InhibitionSet::follow_partner(Instant now, const PartnerView& partner) {
  if (partner.node_state == NodeState::offline) return;
  const Inhibition& known = get(Inhibited::partner_maintenance);
  if (partner.node_state != NodeState::maintenance) {
    if (known.on) end(now, {Inhibited::partner_maintenance, msg::InhibitionEnd::reported});
    return;
  }
  const WallTime left = std::chrono::seconds(partner.maintenance_left_s);
  const bool is_new = !known.on;
  const bool endless = left.count() == 0;
  // The partner publishes whole minutes, so a smaller difference is not a change.
  const Duration difference = now + left - known.ends;
  const bool same_end =
      endless == (known.length.count() == 0) && (endless || (difference > -kMinute && difference <= kMinute));
  if (!is_new && same_end) return;
  set(now, Inhibited::partner_maintenance, config_.partner.view(), msg::kReportedByPartner, left);
  if (is_new) out_.log(now, 0, msg::PartnerInMaintenance{left});
}

void InhibitionSet::clear(Instant now) {
  if (std::ranges::none_of(store_.wanted().inhibitions, &Inhibition::on)) return;
  store_.edit_inhibitions() = {};
  out_.log(now, 0, msg::InhibitionsCleared{});
}

// Only the wall clock spans a reboot. It may be wrong after a power failure, so never let it extend an inhibition.
void InhibitionSet::rebase(Instant now) {
  const WallTime wall = lifecycle_.wall(now);
  for (Inhibition& inhibition : store_.edit_inhibitions()) {
    if (!inhibition.on || inhibition.length.count() == 0) continue;
    const WallTime left = std::clamp(inhibition.until - wall, WallTime(1), inhibition.length);
    inhibition.length = left;
    inhibition.until = wall + left;
    inhibition.ends = now + left;
  }
}

NodeName InhibitionSet::pinned_to(PoolIndex pool) const {
  if (!directed(pool, Directive::kPins)) return {};
  const bool lower_here = config_.own_side() == ccm::PairSide::lower;
  return directed(pool, Directive::kPinLower) == lower_here ? config_.self : config_.partner;
}

bool InhibitionSet::prefers_here(PoolIndex pool) const {
  return directed(pool, Directive::kPins) ? pinned_to(pool) == config_.self : config_.at_home(pool);
}

std::uint32_t InhibitionSet::maintenance_left_s(Instant now) const {
  const auto at = end_of(Inhibited::maintenance);
  if (!at) return 0;
  const auto minutes = std::max<std::int64_t>((*at - now + kMinute - Duration(1)) / kMinute, 1);
  return static_cast<std::uint32_t>(std::min<std::int64_t>(minutes * 60, UINT32_MAX));
}

std::vector<InhibitionReport> InhibitionSet::report(Instant now) const {
  std::vector<InhibitionReport> all;
  for (std::size_t i = 0; i < kInhibited; ++i) {
    const auto what = static_cast<Inhibited>(i);
    if (!get(what).on) continue;
    all.push_back({what, get(what), std::nullopt});
    if (const auto at = end_of(what)) all.back().left = std::max(*at - now, Duration::zero());
  }
  return all;
}

void InhibitionSet::add_wakeups(Wakeup& wakeup) const {
  for (std::size_t i = 0; i < kInhibited; ++i) wakeup.at(end_of(static_cast<Inhibited>(i)));
  // The remaining maintenance time is published every minute.
  if (const auto at = end_of(Inhibited::maintenance); at && *at > lifecycle_.last_step()) {
    wakeup.at(*at - (*at - lifecycle_.last_step() - Duration(1)) / kMinute * kMinute);
  }
}

std::optional<Instant> InhibitionSet::end_of(Inhibited what) const {
  const Inhibition& inhibition = get(what);
  if (!inhibition.on || inhibition.length.count() == 0) return std::nullopt;
  return inhibition.ends;
}

}  // namespace hapair::agent
