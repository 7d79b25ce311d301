#include "tests/scenario/history.h"

#include <algorithm>
#include <chrono>

namespace hapair::world {
namespace {

using std::chrono::seconds;

// After these times, healthy nodes must have exchanged their status, and agreed on leases.
constexpr Duration kAcquainted = seconds(2);
constexpr Duration kFirstAgreement = seconds(4);
constexpr Duration kLaterAgreement = seconds(75);

}  // namespace

void History::observe(const Moment& moment) {
  const Instant now = moment.now;
  can_talk_ = moment.can_talk;
  (moment.in_touch ? together_at_ : apart_at_) = now;
  if (!moment.fit_for_leases) unfit_at_ = now;
  if (!moment.in_touch || !moment.signs_work) signs_untested_at_ = now;
  if (moment.can_talk) leases_agreed_ = now - unfit_at_ >= (had_leases_ ? kLaterAgreement : kFirstAgreement);
  had_leases_ |= !moment.fit_for_leases && together_at_ != Instant();
  signs_tested_ |= now - signs_untested_at_ >= kFirstAgreement;
  for (const std::size_t node : {0UL, 1UL}) {
    Boot& boot = boots_.at(node);
    if (!moment.in_touch || !moment.reaches_devices.at(node)) devices_unproven_at_.at(node) = now;
    devices_verified_.at(node) |= now - devices_unproven_at_.at(node) >= kAcquainted;
    if (now - apart_at_ >= kAcquainted) boot.met = boot.saw_split_begin = true;
    if (!moment.ccm_runs.at(node)) boot.saw_split_begin = false;
    if (!moment.can_talk) continue;
    boot.served = {};
    boot.saw_partner_end = false;
  }
}

void History::on_power_off(std::size_t node) { boots_.at(node) = {}; }

void History::on_fenced(Instant now, std::size_t asker) { fences_.at(asker).push_back(now); }

void History::on_started(std::size_t node, std::size_t pool, bool partner_off) {
  Boot& boot = boots_.at(node);
  boot.served.at(pool) = !can_talk_;
  boots_.at(1 - node).served.at(pool) = boots_.at(1 - node).saw_partner_end = false;
  boot.saw_partner_end |= partner_off && last_server_.at(pool) == 1 - node;
  last_server_.at(pool) = node;
}

void History::on_action_failed(Instant now, std::size_t node, std::size_t pool, bool stop) {
  boots_.at(node).failed_at.at(pool) = now;
  boots_.at(node).stop_failed |= stop;
}

void History::on_overruled(std::size_t node) {
  Boot& boot = boots_.at(node);
  boot.met = boot.saw_partner_end = false;
  boot.served = {};
}

std::ptrdiff_t History::fences_since(std::size_t node, Instant since) const {
  return std::ranges::count_if(fences_.at(node), [since](Instant at) { return at >= since; });
}

}  // namespace hapair::world
