// The order in which one pool's resources are started, watched and stopped. Pure: actions out, results in.
//
// A resource starts once all that it comes `after` run, so independent ones start side by side; it stops once all that
// come after it are stopped. At most one action of a resource is under way at any time, as OCF agents may expect.
// Starting needs a permit; stopping never does.
//
// A monitor that times out says nothing about its resource, because a healthy one is slow on an overloaded machine.
// Only a second timeout in a row counts as a failure. And what died may have died of what it stands on (a LUN whose
// iSCSI target is gone), of which the next monitor in turn would tell only when all restarts were spent: so that is
// looked at before the dead one is started again.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/core/model/model.h"
#include "agent/core/model/pool_change.h"
#include "agent/core/model/resource_plan.h"
#include "agent/core/ownership/permit.h"
#include "ccm/base/time.h"

namespace hapair::agent {

enum class ResourceState : std::uint8_t { unknown, stopped, starting, running, stopping, failed };
std::string_view text_of(ResourceState state);

struct ResourceStatus {
  ResourceState state = ResourceState::unknown;
  Instant since;
  std::optional<ResourceAction> busy;
  ActionResult last;
  int restarts_used = 0;
  bool unusable = false;  // not installed or misconfigured on this node
  bool stray = false;     // found running while the pool is served elsewhere
};

struct RunAction {
  std::size_t resource = 0;
  ResourceAction action = ResourceAction::monitor;
  Duration timeout{};
};

enum class SequenceOutcome : std::uint8_t {
  all_running,   // of a probe
  some_running,  // of a probe: some run, or one cannot be told
  none_running,  // of a probe
  all_started,
  start_failed,
  all_stopped,
  stop_failed,
  resource_lost,  // failed while the pool was served, and may not or could not be restarted
};

class PoolSequence {
 public:
  struct Output {
    std::vector<RunAction> runs;
    std::vector<std::size_t> hurried;  // monitors that a start or stop waits for
    std::vector<ResourceNote> notes;
    std::optional<SequenceOutcome> outcome;
  };

  explicit PoolSequence(std::vector<ResourcePlan> plan, SequenceLimits limits = {});

  // `never_started`: this node has not started the pool, so a resource that is unusable here does not run.
  Output probe(Instant now, bool never_started = false);
  // Probes one resource of a stopped pool. It changes only `stray` and `unusable`.
  Output inspect(Instant now, std::size_t resource);
  Output start(Instant now, const TakeoverPermit& permit);
  // The resources were found running under a permit that this node never gave up: watch them from now on.
  Output adopt(Instant now, const TakeoverPermit& permit);
  // `after_loss`: a stop that has just timed out in a restart is not tried again, and fails this one.
  // `addresses_first`: the partner may have them too, so they do not wait for their dependents.
  Output stop(Instant now, bool after_loss = false, bool addresses_first = false);
  Output done(Instant now, std::size_t resource, ResourceAction action, const ActionResult& result);

  // An operator's requests. A stop that they cause never fails the pool: if it fails, everything is started again.
  // restart() needs steady().
  Output restart(Instant now, std::size_t resource);
  Output clear_restarts(std::size_t resource);
  // A reload calls retire(), waits until retired(), and then calls replace(), or resume() to give up. Monitors pause
  // meanwhile. With `trial`, a failed start after replace() is left for another retire().
  Output retire(Instant now, const PoolChange& change);
  Output replace(Instant now, std::vector<ResourcePlan> plan, const PoolChange& change, bool trial);
  Output resume(Instant now);
  [[nodiscard]] bool can_retire(const PoolChange& change) const;
  [[nodiscard]] bool retiring() const { return retiring_; }
  [[nodiscard]] bool retired() const;
  [[nodiscard]] bool on_trial() const;
  [[nodiscard]] bool stop_refused() const { return stop_refused_; }
  // Why the last of these requests failed; empty if it did not.
  [[nodiscard]] const std::string& request_failure() const { return request_failure_; }

  // Everything runs, and nothing is being started or stopped.
  [[nodiscard]] bool steady() const;
  // False: its monitors are not run, and what one says that is under way has no consequence.
  void set_watched(bool watched) { watched_ = watched; }
  Output tick(Instant now);  // starts the monitors that are due
  Output monitor_now(Instant now, std::string_view resource);
  // The same resources with other times and limits. What runs keeps the time-out that it began with.
  void take_times(Instant now, const std::vector<ResourcePlan>& plan, SequenceLimits limits = {});
  [[nodiscard]] std::optional<Instant> next_due() const;

  [[nodiscard]] const std::vector<ResourcePlan>& plan() const { return plan_; }
  [[nodiscard]] const ResourceStatus& status(std::size_t resource) const { return entries_[resource].status; }
  [[nodiscard]] bool watched() const { return watched_; }
  [[nodiscard]] bool idle() const { return monitors_ == 0 && changes_ == 0; }
  [[nodiscard]] bool any_unusable() const { return unusable_ > 0; }
  [[nodiscard]] bool any_stray() const;
  [[nodiscard]] bool stop_hung() const;
  // The resource whose failure led to the last start_failed, stop_failed or resource_lost, and what it said.
  [[nodiscard]] std::string failure() const { return failure_; }

 private:
  enum class Goal : std::uint8_t { none, probed, up, down };
  // Something that stands on this resource died, and only a monitor that begins after that tells whether it runs.
  enum class Doubt : std::uint8_t { none, open, asked };
  struct Entry {
    ResourceStatus status;
    std::vector<std::size_t> dependents;  // those that come after it, directly
    bool must_stop = false;               // on the way to a restart
    bool probed = false;
    bool timed_out = false;    // its last monitor did
    bool inspected = false;    // the monitor under way came from inspect()
    bool stop_failed = false;  // its last stop did
    bool untouched = false;    // no start has had an effect on it, so it is stopped if it is unusable
    bool requested = false;    // `must_stop` is for an operator's request
    bool alone = false;        // it stops although its dependents keep running
    bool parked = false;       // it is not started
    bool trial = false;
    bool stop_hung = false;             // its last stop timed out
    std::optional<Instant> start_from;  // the pause between two restarts
    Instant restarted_at;
    Doubt doubt = Doubt::none;
    Instant monitor_due;
  };

  // Does nothing if as many actions are under way as the limits allow.
  void run(Output& out, Instant now, std::size_t resource, ResourceAction action);
  void advance(Output& out, Instant now);
  void advance_up(Output& out, Instant now);
  void advance_down(Output& out, Instant now);
  void advance_probe(Output& out, Instant now);
  void started(Output& out, Instant now, std::size_t resource, const ActionResult& result);
  void stopped(Output& out, Instant now, std::size_t resource, const ActionResult& result);
  void monitored(Output& out, Instant now, std::size_t resource, const ActionResult& result);
  void probed(Output& out, Instant now, std::size_t resource, const ActionResult& result);
  void inspected(Output& out, std::size_t resource, const ActionResult& result);
  void set_unusable(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result);
  void hurry_monitors(Output& out) const;
  void run_due_monitors(Output& out, Instant now);
  [[nodiscard]] std::optional<std::size_t> next_monitor() const;
  void restart_or_lose(Output& out, Instant now, std::size_t resource, ResourceAction action,
                       const ActionResult& result);
  void link_dependents();
  void request_stop(std::size_t resource);
  void withdraw_requests();
  void forget_requests();
  void fail_request(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result);
  [[nodiscard]] bool serving() const { return goal_ == Goal::up && !failed_; }
  [[nodiscard]] bool no_dependent_stops(std::size_t resource) const;
  void doubt_what_it_stands_on(std::size_t resource);
  void mark_for_stop(std::size_t resource);
  void mark_dependents_for_stop(std::size_t resource);
  void fail(Output& out, std::size_t resource, ResourceAction action, const ActionResult& result,
            SequenceOutcome outcome);
  void set_state(std::size_t resource, ResourceState state, Instant now);
  [[nodiscard]] bool all(ResourceState state) const;
  [[nodiscard]] bool prerequisites_run(std::size_t resource) const;
  [[nodiscard]] bool dependents_stopped(std::size_t resource) const;

  std::vector<ResourcePlan> plan_;
  SequenceLimits limits_;
  std::vector<Entry> entries_;
  int monitors_ = 0;  // under way
  int changes_ = 0;   // starts and stops under way
  int unusable_ = 0;
  Goal goal_ = Goal::none;
  bool announced_up_ = false;
  bool failed_ = false;
  bool watched_ = true;
  bool retiring_ = false;
  bool addresses_first_ = false;
  bool stop_refused_ = false;
  bool by_request_ = false;  // the starts under way are no recovery
  std::string failure_;
  std::string request_failure_;
};

}  // namespace hapair::agent
