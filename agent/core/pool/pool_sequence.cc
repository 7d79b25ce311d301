#include "agent/core/pool/pool_sequence.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/pool_messages.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

// A node that hangs for this long in a start may have lost its disks to the partner.
constexpr Duration kTimeToBePreempted = std::chrono::seconds(2);

}  // namespace
namespace {

// A monitor that has timed out is repeated with three times as long. Both together get at most this long, unless the
// timeout is more than half of it, so that a hung resource is still recovered within two minutes.
constexpr Duration kLongestSilence = std::chrono::seconds(80);

Duration repeated_timeout(Duration timeout) { return std::clamp(kLongestSilence - timeout, timeout, 3 * timeout); }

}  // namespace

std::string_view text_of(ResourceState state) {
  switch (state) {
    case ResourceState::unknown:
      return "unknown";
    case ResourceState::stopped:
      return "stopped";
    case ResourceState::starting:
      return "starting";
    case ResourceState::running:
      return "running";
    case ResourceState::stopping:
      return "stopping";
    case ResourceState::failed:
      return "failed";
  }
  return "unknown";
}

PoolSequence::PoolSequence(std::vector<ResourcePlan> plan, SequenceLimits limits)
    : plan_(std::move(plan)), limits_(limits), entries_(plan_.size()) {
  link_dependents();
}

void PoolSequence::link_dependents() {
  for (Entry& entry : entries_) entry.dependents.clear();
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    for (const std::size_t before : plan_[i].after) {
      HAPAIR_CHECK(before < plan_.size() && before != i, "the configuration was checked");
      entries_[before].dependents.push_back(i);
    }
  }
}

PoolSequence::Output PoolSequence::probe(Instant now, bool never_started) {
  Output out;
  goal_ = Goal::probed;
  forget_requests();
  failed_ = false;
  for (Entry& entry : entries_) {
    entry.probed = false;
    entry.timed_out = false;
    entry.untouched = never_started || entry.status.unusable;
    entry.outdated = false;
    entry.doubt = Doubt::none;
    entry.must_stop = false;
  }
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::inspect(Instant now, std::size_t resource) {
  HAPAIR_CHECK(goal_ == Goal::none && idle(), "only a pool at rest is inspected");
  Output out;
  entries_[resource].inspected = true;
  run(out, now, resource, ResourceAction::monitor);
  return out;
}

PoolSequence::Output PoolSequence::start(Instant now, const TakeoverPermit& /*permit*/) {
  failed_resource_.reset();
  Output out;
  goal_ = Goal::up;
  forget_requests();
  announced_up_ = false;
  failed_ = false;
  for (Entry& entry : entries_) {
    entry.must_stop = false;
    entry.doubt = Doubt::none;
    entry.timed_out = false;
    entry.stop_hung = false;
    entry.failed_probe.reset();
    entry.start_from.reset();
    entry.status.restarts_used = 0;
  }
  // Stop a resource before starting it if it is partly running, was started by someone else, or runs without its
  // dependencies. Do not retry one that has just failed to stop.
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const ResourceState state = entries_[i].status.state;
    if ((state == ResourceState::failed && !entries_[i].stop_failed) || entries_[i].status.stray) mark_for_stop(i);
    if (state == ResourceState::stopped) mark_dependents_for_stop(i);
  }
  hurry_monitors(out);
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::adopt(Instant now, const TakeoverPermit& permit) {
  Output out = start(now, permit);
  HAPAIR_CHECK(out.runs.empty() && announced_up_, "only running resources are adopted");
  out.outcome.reset();
  return out;
}

PoolSequence::Output PoolSequence::stop(Instant now, bool after_loss, bool addresses_first) {
  Output out;
  addresses_first_ = addresses_first;
  goal_ = Goal::down;
  forget_requests();
  failed_ = after_loss && stop_hung();
  if (failed_) out.outcome = SequenceOutcome::stop_failed;
  for (Entry& entry : entries_) {
    entry.must_stop = false;
    entry.start_from.reset();
  }
  hurry_monitors(out);
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::restart(Instant now, std::size_t resource) {
  Output out;
  request_failure_.clear();
  stop_refused_ = false;
  by_request_ = true;
  mark_for_stop(resource);
  for (Entry& entry : entries_) entry.requested = entry.must_stop;
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::clear_restarts(std::size_t resource) {
  entries_[resource].status.restarts_used = 0;
  return {};
}

bool PoolSequence::can_retire(const PoolChange& change) const {
  if (serving()) return announced_up_ && steady();
  const auto stopped = [this](std::size_t i) { return entries_[i].status.state == ResourceState::stopped; };
  return (goal_ == Goal::none || failed_) && std::ranges::all_of(change.removed, stopped) &&
         std::ranges::all_of(change.changed, stopped);
}

PoolSequence::Output PoolSequence::retire(Instant now, const PoolChange& change) {
  Output out;
  request_failure_.clear();
  stop_refused_ = false;
  retiring_ = true;
  if (!serving()) return out;
  by_request_ = true;
  for (const auto* list : {&change.removed, &change.changed, &change.restarted}) {
    for (const std::size_t resource : *list) request_stop(resource);
  }
  for (const std::size_t resource : change.removed) entries_[resource].alone = true;
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::bar_addresses(Instant now, bool barred) {
  Output out;
  if (std::exchange(addresses_barred_, barred) != barred && serving()) advance(out, now);
  return out;
}

bool PoolSequence::addresses_down() const {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const ResourceStatus& status = entries_[i].status;
    if (plan_[i].role == ResourceRole::address && (status.state != ResourceState::stopped || status.busy)) return false;
  }
  return true;
}

void PoolSequence::request_stop(std::size_t resource) {
  Entry& entry = entries_[resource];
  entry.parked = true;
  entry.doubt = Doubt::none;
  if (entry.status.state == ResourceState::stopped || entry.must_stop) return;
  entry.must_stop = entry.requested = true;
}

bool PoolSequence::retired() const {
  return idle() && (!serving() || std::ranges::none_of(entries_, &Entry::must_stop));
}

bool PoolSequence::on_trial() const { return std::ranges::any_of(entries_, &Entry::trial); }

PoolSequence::Output PoolSequence::replace(Instant now, std::vector<ResourcePlan> plan, const PoolChange& change,
                                           bool trial) {
  HAPAIR_CHECK(retired(), "resource numbers change only while no action is under way");
  forget_requests();
  std::vector<Entry> entries(plan.size());
  unusable_ = 0;
  for (std::size_t i = 0; i < plan.size(); ++i) {
    Entry& entry = entries[i];
    if (const auto& kept = change.kept[i]) {
      entry = std::move(entries_[*kept]);
    } else {
      entry.status.state = ResourceState::stopped;
      entry.status.since = now;
      entry.status.last.outcome = ActionOutcome::not_running;
      entry.untouched = true;
    }
    entry.outdated |= serving() && std::ranges::binary_search(change.updated, i);
    entry.trial = trial && serving() && entry.needs_start();
    unusable_ += entry.status.unusable ? 1 : 0;
  }
  plan_ = std::move(plan);
  entries_ = std::move(entries);
  link_dependents();
  by_request_ = serving();
  Output out;
  advance(out, now);
  return out;
}

PoolSequence::Output PoolSequence::resume(Instant now) {
  withdraw_requests();
  retiring_ = false;
  for (Entry& entry : entries_) entry.parked = entry.trial = false;
  Output out;
  advance(out, now);
  return out;
}

// Cancels requested stops that have not begun. Stops that a failure requires still happen.
void PoolSequence::withdraw_requests() {
  for (Entry& entry : entries_) {
    if (entry.requested && entry.status.busy != ResourceAction::stop)
      entry.must_stop = entry.requested = entry.alone = false;
  }
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (entries_[i].must_stop && !entries_[i].requested) mark_dependents_for_stop(i);
  }
}

void PoolSequence::forget_requests() {
  retiring_ = by_request_ = false;
  for (Entry& entry : entries_) entry.requested = entry.alone = entry.parked = entry.trial = false;
}

void PoolSequence::fail_request(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result) {
  if (request_failure_.empty()) request_failure_ = msg::resource_failure(plan_[resource].name, action, result);
  out.notes.push_back({ResourceNote::Kind::failed, resource, action, result});
}

void PoolSequence::hurry_monitors(Output& out) const {
  for (std::size_t i = 0; monitors_ > 0 && i < entries_.size(); ++i) {
    if (entries_[i].status.busy == ResourceAction::monitor) out.hurried.push_back(i);
  }
}

PoolSequence::Output PoolSequence::done(Instant now, std::size_t resource, ResourceAction action,
                                        const ActionResult& result) {
  Output out;
  Entry& entry = entries_.at(resource);
  if (entry.status.busy != action) return out;  // the answer to an action of an earlier hapaird
  entry.status.busy.reset();
  --(action == ResourceAction::monitor ? monitors_ : changes_);
  entry.status.last = result;
  switch (action) {
    case ResourceAction::start:
      started(out, now, resource, result);
      break;
    case ResourceAction::stop:
      stopped(out, now, resource, result);
      break;
    case ResourceAction::monitor:
      monitored(out, now, resource, result);
      break;
  }
  advance(out, now);
  if (action == ResourceAction::monitor) run_due_monitors(out, now);
  return out;
}

PoolSequence::Output PoolSequence::withdraw_start(Instant now, std::size_t resource, const std::string& refusal) {
  Output out;
  Entry& entry = entries_[resource];
  entry.status.busy.reset();
  --changes_;
  set_state(resource, entry.before_start, now);
  entry.outdated = entry.before_start == ResourceState::running;
  if (!refusal.empty() && goal_ == Goal::up && !failed_) {
    const ActionResult result{.outcome = ActionOutcome::failed, .reason = refusal};
    if (entry.trial) {
      entry.parked = true;
      fail_request(out, resource, ResourceAction::start, result);
    } else {
      fail(out, resource, ResourceAction::start, result,
           announced_up_ ? SequenceOutcome::resource_lost : SequenceOutcome::start_failed);
      failed_resource_.reset();  // a reservation that was not tried has not been lost
    }
  }
  advance(out, now);
  return out;
}

void PoolSequence::started(Output& out, Instant now, std::size_t resource, const ActionResult& result) {
  entries_[resource].untouched &= result.unusable;
  entries_[resource].stop_failed = false;
  if (result.outcome == ActionOutcome::succeeded) {
    set_unusable(out, resource, ResourceAction::start, result);
    if (!announced_up_ && now - entries_[resource].status.since >= kTimeToBePreempted) recheck_reservations();
    set_state(resource, ResourceState::running, now);
    entries_[resource].monitor_due = now + plan_[resource].monitor_interval;
    entries_[resource].trial = false;
    out.notes.push_back({ResourceNote::Kind::started, resource, ResourceAction::start, result});
    return;
  }
  set_state(resource, ResourceState::failed, now);
  if (goal_ != Goal::up || failed_) return;
  if (entries_[resource].trial) {
    entries_[resource].parked = true;
    fail_request(out, resource, ResourceAction::start, result);
  } else if (announced_up_) {
    restart_or_lose(out, now, resource, ResourceAction::start, result);
  } else {
    fail(out, resource, ResourceAction::start, result, SequenceOutcome::start_failed);
  }
}

void PoolSequence::stopped(Output& out, Instant now, std::size_t resource, const ActionResult& result) {
  Entry& entry = entries_[resource];
  const bool never_ran = entry.untouched && result.unusable;
  entry.stop_failed =
      result.outcome != ActionOutcome::succeeded && result.outcome != ActionOutcome::not_running && !never_ran;
  entry.stop_hung = result.outcome == ActionOutcome::timed_out && !entry.requested;
  if (!entry.stop_failed) {
    set_state(resource, ResourceState::stopped, now);
    if (never_ran) set_unusable(out, resource, ResourceAction::stop, result);
    entry.must_stop = entry.requested = entry.alone = entry.status.stray = false;
    entry.untouched = true;
    if (const auto probe = std::exchange(entry.failed_probe, std::nullopt)) entry.status.last = *probe;
    out.notes.push_back({ResourceNote::Kind::stopped, resource, ResourceAction::stop, result});
    return;
  }
  set_state(resource, ResourceState::failed, now);
  if (entry.requested) {
    stop_refused_ = true;
    fail_request(out, resource, ResourceAction::stop, result);
    return withdraw_requests();
  }
  if (goal_ != Goal::down && goal_ != Goal::up) return;  // the running probe will report it
  // A partly running resource is stopped before it is started. If that fails, so does the start.
  const SequenceOutcome going_up = announced_up_ ? SequenceOutcome::resource_lost : SequenceOutcome::start_failed;
  fail(out, resource, ResourceAction::stop, result, goal_ == Goal::down ? SequenceOutcome::stop_failed : going_up);
}

void PoolSequence::monitored(Output& out, Instant now, std::size_t resource, const ActionResult& result) {
  Entry& entry = entries_[resource];
  entry.monitor_due = now + plan_[resource].monitor_interval;
  if (std::exchange(entry.inspected, false)) return inspected(out, resource, result);
  entry.timed_out = result.outcome == ActionOutcome::timed_out && (!entry.timed_out || !stop_can_help_);
  const bool doubted = entry.doubt == Doubt::asked;
  if (doubted) entry.doubt = entry.timed_out ? Doubt::open : Doubt::none;
  if (goal_ == Goal::probed) return probed(out, now, resource, result);
  if (doubted && goal_ == Goal::up && !announced_up_ && !failed_) {
    if (result.outcome == ActionOutcome::succeeded || result.outcome == ActionOutcome::timed_out) return;
    set_state(resource, ResourceState::failed, now);
    return fail(out, resource, ResourceAction::monitor, result, SequenceOutcome::start_failed);
  }
  if (now - entry.restarted_at >= limits_.failure_timeout) entry.status.restarts_used = 0;
  if (goal_ != Goal::up || failed_ || !watched_ || result.outcome == ActionOutcome::succeeded) return;
  if (entry.must_stop) return;  // it is already being stopped for a dependency, so this is not its own failure
  if (entry.timed_out) {
    entry.monitor_due = now;
    out.notes.push_back({ResourceNote::Kind::slow, resource, ResourceAction::monitor, result});
    return;
  }
  if (plan_[resource].on_failure == OnFailure::ignore) {
    out.notes.push_back({ResourceNote::Kind::ignored, resource, ResourceAction::monitor, result});
    return;
  }
  set_state(resource, ResourceState::failed, now);
  restart_or_lose(out, now, resource, ResourceAction::monitor, result);
}

void PoolSequence::probed(Output& out, Instant now, std::size_t resource, const ActionResult& result) {
  Entry& entry = entries_[resource];
  entry.probed = !entry.timed_out;
  const bool answered = result.outcome == ActionOutcome::succeeded || result.outcome == ActionOutcome::not_running;
  entry.failed_probe = answered ? std::nullopt : std::optional(result);
  entry.status.stray = false;
  out.notes.push_back({ResourceNote::Kind::probed, resource, ResourceAction::monitor, result});
  if (entry.untouched && !entry.timed_out) set_unusable(out, resource, ResourceAction::monitor, result);
  entry.untouched =
      result.outcome == ActionOutcome::not_running || (entry.untouched && (result.unusable || entry.timed_out));
  if (entry.untouched) return set_state(resource, ResourceState::stopped, now);
  if (entry.timed_out) return set_state(resource, ResourceState::unknown, now);
  set_state(resource, result.outcome == ActionOutcome::succeeded ? ResourceState::running : ResourceState::failed, now);
}

void PoolSequence::inspected(Output& out, std::size_t resource, const ActionResult& result) {
  if (goal_ != Goal::none || result.outcome == ActionOutcome::timed_out) return;
  set_unusable(out, resource, ResourceAction::monitor, result);
  if (result.outcome == ActionOutcome::failed) return;
  const bool runs = result.outcome == ActionOutcome::succeeded;
  if (std::exchange(entries_[resource].status.stray, runs) == runs) return;
  entries_[resource].untouched = !runs;
  out.notes.push_back(
      {runs ? ResourceNote::Kind::stray : ResourceNote::Kind::stray_gone, resource, ResourceAction::monitor, result});
}

void PoolSequence::set_unusable(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result) {
  if (std::exchange(entries_[resource].status.unusable, result.unusable) == result.unusable) return;
  unusable_ += result.unusable ? 1 : -1;
  out.notes.push_back(
      {result.unusable ? ResourceNote::Kind::unusable : ResourceNote::Kind::usable, resource, action, result});
}

void PoolSequence::restart_or_lose(Output& out, Instant now, std::size_t resource, ResourceAction action,
                                   const ActionResult& result) {
  ResourceStatus& status = entries_[resource].status;
  if (plan_[resource].on_failure == OnFailure::restart && status.restarts_used < plan_[resource].restarts) {
    // Space the restarts out, so that a brief fault does not use up all attempts.
    const Instant pause_ends =
        entries_[resource].restarted_at + std::chrono::seconds(std::min(status.restarts_used, 5));
    if (status.restarts_used > 0 && now < pause_ends) entries_[resource].start_from = pause_ends;
    ++status.restarts_used;
    entries_[resource].restarted_at = entries_[resource].start_from.value_or(now);
    mark_for_stop(resource);
    recheck_dependencies(resource);
    out.notes.push_back({ResourceNote::Kind::restarting, resource, action, result});
    return;
  }
  fail(out, resource, action, result, SequenceOutcome::resource_lost);
}

void PoolSequence::recheck_dependencies(std::size_t resource) {
  std::vector<bool> seen(plan_.size());
  std::vector<std::size_t> open = plan_[resource].after;
  while (!open.empty()) {
    const std::size_t before = open.back();
    open.pop_back();
    if (seen[before]) continue;
    seen[before] = true;
    open.insert(open.end(), plan_[before].after.begin(), plan_[before].after.end());
    const bool monitored = plan_[before].monitor_interval.count() > 0;
    if (monitored && entries_[before].status.state == ResourceState::running) entries_[before].doubt = Doubt::open;
  }
}

void PoolSequence::recheck_reservations() {
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    if (plan_[i].role == ResourceRole::reservation && entries_[i].status.state == ResourceState::running)
      entries_[i].doubt = Doubt::open;
  }
}

void PoolSequence::mark_for_stop(std::size_t resource) {
  entries_[resource].must_stop = true;
  entries_[resource].doubt = Doubt::none;
  mark_dependents_for_stop(resource);
}

void PoolSequence::mark_dependents_for_stop(std::size_t resource) {
  for (const std::size_t dependent : entries_[resource].dependents) {
    const ResourceState state = entries_[dependent].status.state;
    if (state != ResourceState::stopped && !entries_[dependent].must_stop) mark_for_stop(dependent);
  }
}

void PoolSequence::fail(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result,
                        SequenceOutcome outcome) {
  failure_ = msg::resource_failure(plan_[resource].name, action, result);
  failed_ = true;
  if (action != ResourceAction::stop) failed_resource_ = resource;
  out.notes.push_back({ResourceNote::Kind::failed, resource, action, result});
  if (!out.outcome) out.outcome = outcome;
}

void PoolSequence::advance(Output& out, Instant now) {
  if (failed_) return;  // the caller decides what comes next
  switch (goal_) {
    case Goal::none:
      return;
    case Goal::probed:
      advance_probe(out, now);
      return;
    case Goal::up:
      advance_up(out, now);
      return;
    case Goal::down:
      advance_down(out, now);
      return;
  }
}

void PoolSequence::advance_probe(Output& out, Instant now) {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    // A resource that was busy when the probe began is probed when its action ends.
    if (!entries_[i].probed && !entries_[i].status.busy) run(out, now, i, ResourceAction::monitor);
  }
  if (!std::ranges::all_of(entries_, &Entry::probed)) return;
  goal_ = Goal::none;
  if (all(ResourceState::running)) {
    out.outcome = SequenceOutcome::all_running;
  } else if (all(ResourceState::stopped)) {
    out.outcome = SequenceOutcome::none_running;
  } else {
    out.outcome = SequenceOutcome::some_running;
  }
}

void PoolSequence::advance_up(Output& out, Instant now) {
  const bool in_doubt =
      !announced_up_ && std::ranges::any_of(entries_, [](const Entry& entry) { return entry.doubt != Doubt::none; });
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const Entry& entry = entries_[i];
    if (entry.status.busy) continue;
    if (addresses_barred_ && plan_[i].role == ResourceRole::address) {
      if (entry.status.state != ResourceState::stopped) run(out, now, i, ResourceAction::stop);
    } else if (entry.must_stop) {
      if (entry.alone ? no_dependent_stops(i) : dependents_stopped(i)) run(out, now, i, ResourceAction::stop);
    } else if (entry.doubt == Doubt::open) {
      run(out, now, i, ResourceAction::monitor);
    } else if (entry.needs_start() && !entry.parked && !entry.start_from && !in_doubt && prerequisites_run(i)) {
      run(out, now, i, ResourceAction::start);
    }
  }
  if (!all(ResourceState::running)) return;
  if (!announced_up_) {
    announced_up_ = true;
    out.outcome = SequenceOutcome::all_started;
    return;
  }
  if (!retiring_ && std::exchange(by_request_, false)) return;
  for (std::size_t i = 0; i < out.notes.size(); ++i) {
    if (out.notes[i].kind == ResourceNote::Kind::started) out.notes[i].kind = ResourceNote::Kind::recovered;
  }
}

void PoolSequence::advance_down(Output& out, Instant now) {
  const auto stoppable = [this](std::size_t i) {
    return !entries_[i].status.busy && entries_[i].status.state != ResourceState::stopped;
  };
  for (std::size_t i = 0; addresses_first_ && i < entries_.size(); ++i) {
    if (plan_[i].role == ResourceRole::address && stoppable(i)) run(out, now, i, ResourceAction::stop);
  }
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (stoppable(i) && dependents_stopped(i)) run(out, now, i, ResourceAction::stop);
  }
  if (!all(ResourceState::stopped)) return;
  goal_ = Goal::none;
  out.outcome = SequenceOutcome::all_stopped;
}

void PoolSequence::take_times(Instant now, const std::vector<ResourcePlan>& plan, SequenceLimits limits) {
  HAPAIR_CHECK(plan.size() == plan_.size(), "the same resources");
  for (std::size_t i = 0; i < plan.size(); ++i) {
    if (plan[i].monitor_interval != plan_[i].monitor_interval) entries_[i].monitor_due = now + plan[i].monitor_interval;
  }
  plan_ = plan;
  limits_ = limits;
}

PoolSequence::Output PoolSequence::tick(Instant now) {
  Output out;
  for (Entry& entry : entries_) {
    if (!entry.start_from || now < *entry.start_from) continue;
    entry.start_from.reset();
    advance(out, now);
  }
  run_due_monitors(out, now);
  return out;
}

PoolSequence::Output PoolSequence::monitor_now(Instant now, std::string_view resource) {
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    if (plan_[i].name == resource) entries_[i].monitor_due = now;
  }
  return tick(now);
}

void PoolSequence::run_due_monitors(Output& out, Instant now) {
  for (auto next = next_monitor(); next && now >= entries_[*next].monitor_due; next = next_monitor()) {
    run(out, now, *next, ResourceAction::monitor);
  }
}

// Picks the monitor that is due first, so that none starves when more are due than may run.
std::optional<std::size_t> PoolSequence::next_monitor() const {
  std::optional<std::size_t> next;
  if (goal_ != Goal::up || !announced_up_ || failed_ || !watched_ || retiring_ || monitors_ >= limits_.parallel_actions)
    return next;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const Entry& entry = entries_[i];
    const bool monitored = plan_[i].monitor_interval.count() > 0 && entry.status.state == ResourceState::running;
    if (!monitored || entry.status.busy || entry.must_stop) continue;
    if (!next || entry.monitor_due < entries_[*next].monitor_due) next = i;
  }
  return next;
}

std::optional<Instant> PoolSequence::next_due() const {
  const auto next = next_monitor();
  std::optional<Instant> due = next ? std::optional(entries_[*next].monitor_due) : std::nullopt;
  for (const Entry& entry : entries_) {
    if (entry.start_from && (!due || entry.start_from < due)) due = entry.start_from;
  }
  return due;
}

void PoolSequence::run(Output& out, Instant now, std::size_t resource, ResourceAction action) {
  ResourceStatus& status = entries_[resource].status;
  HAPAIR_CHECK(!status.busy, "one action of a resource at a time");
  int& under_way = action == ResourceAction::monitor ? monitors_ : changes_;
  if (under_way >= limits_.parallel_actions) return;
  ++under_way;
  status.busy = action;
  const ResourcePlan& plan = plan_[resource];
  switch (action) {
    case ResourceAction::start:
      entries_[resource].outdated = false;
      entries_[resource].before_start = status.state;
      set_state(resource, ResourceState::starting, now);
      out.runs.push_back({resource, action, plan.start_timeout});
      return;
    case ResourceAction::stop:
      set_state(resource, ResourceState::stopping, now);
      out.runs.push_back({resource, action, plan.stop_timeout});
      return;
    case ResourceAction::monitor:
      if (entries_[resource].doubt == Doubt::open) entries_[resource].doubt = Doubt::asked;
      out.runs.push_back(
          {resource, action,
           entries_[resource].timed_out ? repeated_timeout(plan.monitor_timeout) : plan.monitor_timeout});
      return;
  }
}

void PoolSequence::set_state(std::size_t resource, ResourceState state, Instant now) {
  ResourceStatus& status = entries_[resource].status;
  if (status.state == state) return;
  status.state = state;
  status.since = now;
}

bool PoolSequence::all(ResourceState state) const {
  return std::ranges::all_of(entries_,
                             [state](const Entry& entry) { return !entry.must_stop && entry.status.state == state; });
}

bool PoolSequence::any_stray() const {
  return std::ranges::any_of(entries_, [](const Entry& entry) { return entry.status.stray; });
}

bool PoolSequence::stop_hung() const { return std::ranges::any_of(entries_, &Entry::stop_hung); }

bool PoolSequence::steady() const {
  return all(ResourceState::running) && std::ranges::all_of(entries_, [](const Entry& entry) {
           return !entry.status.busy || entry.status.busy == ResourceAction::monitor;
         });
}

bool PoolSequence::prerequisites_run(std::size_t resource) const {
  return std::ranges::all_of(plan_[resource].after, [this](std::size_t before) {
    const Entry& entry = entries_[before];
    return entry.status.state == ResourceState::running && !entry.must_stop && entry.doubt == Doubt::none;
  });
}

// True if no direct or indirect dependent still has to stop.
bool PoolSequence::no_dependent_stops(std::size_t resource) const {
  std::vector<bool> seen(entries_.size());
  std::vector<std::size_t> open = entries_[resource].dependents;
  while (!open.empty()) {
    const std::size_t next = open.back();
    open.pop_back();
    if (entries_[next].must_stop) return false;
    if (!seen[next]) open.insert(open.end(), entries_[next].dependents.begin(), entries_[next].dependents.end());
    seen[next] = true;
  }
  return true;
}

bool PoolSequence::dependents_stopped(std::size_t resource) const {
  return std::ranges::all_of(entries_[resource].dependents, [this](std::size_t dependent) {
    const bool went_first = addresses_first_ && goal_ == Goal::down && plan_[dependent].role == ResourceRole::address;
    return entries_[dependent].status.state == ResourceState::stopped && !entries_[dependent].must_stop &&
           (!went_first || dependents_stopped(dependent));
  });
}

}  // namespace hapair::agent
