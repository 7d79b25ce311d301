// Orders the starts, monitors and stops of one pool's resources. Pure: results in, actions out.
//
// A resource starts once all in its `after` list run, so independent ones start in parallel. It stops once all its
// dependents have stopped. It has at most one action at a time, as OCF agents expect. Starting needs a permit; stopping
// never does.
//
// One monitor timeout is not a failure, because a healthy resource is slow on an overloaded machine. Two in a row are.
// A resource may also have failed because of a dependency, such as a LUN whose iSCSI target is gone. So its
// dependencies are monitored before it is restarted; otherwise it could use up its restarts first.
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
  all_running,   // a probe's result
  some_running,  // a probe's result: some run, or one's state is unknown
  none_running,  // a probe's result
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
  // Monitors resources that were found running under a permit which this node still holds.
  Output adopt(Instant now, const TakeoverPermit& permit);
  // `after_loss`: if a stop has just timed out during a restart, fail at once instead of retrying it.
  // `addresses_first`: stop addresses without waiting for their dependents, because the partner may use them too.
  Output stop(Instant now, bool after_loss = false, bool addresses_first = false);
  // Stops only the addresses of a pool that is served, or starts them again.
  Output bar_addresses(Instant now, bool barred);
  [[nodiscard]] bool addresses_barred() const { return addresses_barred_; }
  [[nodiscard]] bool addresses_down() const;
  Output done(Instant now, std::size_t resource, ResourceAction action, const ActionResult& result);
  // Ends a start whose agent was not run, so that no stop follows it. Unless `refusal` is empty, the start fails.
  Output withdraw_start(Instant now, std::size_t resource, const std::string& refusal);

  // An operator's requests. A stop that they cause never fails the pool: if it fails, everything is started again.
  // restart() needs steady().
  Output restart(Instant now, std::size_t resource);
  Output clear_restarts(std::size_t resource);
  // A reload calls retire(), waits until retired(), and then calls replace(), or resume() to give up. Monitors pause
  // meanwhile. With `trial`, a failed start after replace() does not fail the pool, so the reload can be undone.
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
  // If false, no monitor starts, and the results of running ones are ignored.
  void set_watched(bool watched) { watched_ = watched; }
  // If false, monitors that time out are repeated without a limit.
  void set_stop_can_help(bool helps) { stop_can_help_ = helps; }
  Output tick(Instant now);  // starts the monitors that are due
  Output monitor_now(Instant now, std::string_view resource);
  // Applies new timeouts and limits to the same resources. Running actions keep their timeouts.
  void take_times(Instant now, const std::vector<ResourcePlan>& plan, SequenceLimits limits = {});
  [[nodiscard]] std::optional<Instant> next_due() const;

  [[nodiscard]] const std::vector<ResourcePlan>& plan() const { return plan_; }
  [[nodiscard]] const ResourceStatus& status(std::size_t resource) const { return entries_[resource].status; }
  [[nodiscard]] bool watched() const { return watched_; }
  [[nodiscard]] bool idle() const { return monitors_ == 0 && changes_ == 0; }
  [[nodiscard]] bool any_unusable() const { return unusable_ > 0; }
  [[nodiscard]] bool any_stray() const;
  [[nodiscard]] bool stop_hung() const;
  // The resource behind the last start_failed, stop_failed or resource_lost, with its message.
  [[nodiscard]] std::string failure() const { return failure_; }
  [[nodiscard]] std::optional<std::size_t> failed_resource() const { return failed_resource_; }

 private:
  enum class Goal : std::uint8_t { none, probed, up, down };
  // A dependent has failed. Only a monitor that begins afterwards shows whether this resource still runs.
  enum class Doubt : std::uint8_t { none, open, asked };
  struct Entry {
    ResourceStatus status;
    std::vector<std::size_t> dependents;  // its direct dependents
    bool must_stop = false;               // it is being restarted
    bool probed = false;
    bool timed_out = false;    // its last monitor timed out
    bool inspected = false;    // the monitor under way came from inspect()
    bool stop_failed = false;  // its last stop failed
    bool untouched = false;    // never started, so "unusable" means that it is stopped
    bool requested = false;    // `must_stop` is for an operator's request
    bool alone = false;        // it stops although its dependents keep running
    bool parked = false;       // a reload keeps it from starting
    bool trial = false;
    bool stop_hung = false;                    // its last stop timed out
    std::optional<Instant> start_from;         // the earliest time of the next restart
    std::optional<ActionResult> failed_probe;  // stays the last result after the stop that it causes
    Instant restarted_at;
    Doubt doubt = Doubt::none;
    Instant monitor_due;
    bool outdated = false;  // its live settings have changed since its last start
    ResourceState before_start = ResourceState::stopped;

    [[nodiscard]] bool needs_start() const { return outdated || status.state != ResourceState::running; }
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
  void recheck_reservations();
  void recheck_dependencies(std::size_t resource);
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
  int monitors_ = 0;  // monitors in progress
  int changes_ = 0;   // starts and stops under way
  int unusable_ = 0;
  Goal goal_ = Goal::none;
  bool announced_up_ = false;
  bool failed_ = false;
  bool watched_ = true;
  bool stop_can_help_ = true;
  bool retiring_ = false;
  bool addresses_first_ = false;
  bool addresses_barred_ = false;
  std::optional<std::size_t> failed_resource_;
  bool stop_refused_ = false;
  bool by_request_ = false;  // the running starts are an operator's request, not a recovery
  std::string failure_;
  std::string request_failure_;
};

}  // namespace hapair::agent
