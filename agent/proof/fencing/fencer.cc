#include "agent/proof/fencing/fencer.h"

#include <chrono>
#include <utility>
#include <variant>

#include "ccm/base/overloaded.h"

namespace hapair::agent {
namespace {

// A stalled disk must not keep this node from fencing.
constexpr Duration kLongestSync = std::chrono::milliseconds(250);
constexpr Duration kSyncPoll = std::chrono::microseconds(500);

}  // namespace

Fencer::Fencer(ProcessRunner& runner, sd_event* loop, const Clock& clock, const FencingConfig& config,
               Poisoner& poisoner, FenceMonitor& monitor, SyncEvents sync_events)
    : runner_(&runner),
      loop_(loop),
      clock_(&clock),
      poisoner_(&poisoner),
      monitor_(&monitor),
      sync_events_(std::move(sync_events)),
      rounds_(monitor.states(), config.off_time) {}

void Fencer::fence(const NodeName& target, OnStep on_step, Done done, StartFence how) {
  on_step_ = std::move(on_step);
  done_ = std::move(done);
  rounds_.begin(clock_->now(), target.text(), how);
  finish_step();
}

void Fencer::abandon() {
  rounds_.abandon(clock_->now());
  carry_out();
}

void Fencer::cancel(bool withdraw_poison) {
  rounds_.cancel(clock_->now(), withdraw_poison);
  carry_out();
}

void Fencer::restore(int level, OnStep on_step) {
  if (idle()) on_step_ = std::move(on_step);
  rounds_.restore(clock_->now(), level);
  finish_step();
}

void Fencer::undo_incomplete_levels() {
  rounds_.undo_incomplete_levels(clock_->now());
  finish_step();
}

void Fencer::resume_power_on(PowerOnRecord& record, OnStep on_step) {
  record_ = &record;
  on_step_ = std::move(on_step);
  rounds_.resume_power_on(clock_->now(), record.names());
  finish_step();
}

// A callback may call any member. Such a nested call only queues outputs, which this loop then handles.
void Fencer::carry_out() {
  if (std::exchange(carrying_out_, true)) return;
  while (std::optional<FenceOutput> output = rounds_.take()) {
    std::visit(Overloaded{
                   [this](const RunCall& call) { run(call); },
                   [this](const EndCall&) {
                     running_.reset();
                     sync_.reset();
                   },
                   [this](const EndQuery& end) { monitor_->device(end.device).end_query(); },
                   [this](const DevicesReleased&) { monitor_->wake(); },
                   [this](const AboutToSwitch&) {
                     sync_ = {sync_events_ ? sync_events_() : [] { return true; }, clock_->now() + kLongestSync};
                     switch_when_synced();
                   },
                   [this](const GivePoison&) { give_poison(); },
                   [this](const WithdrawPoison&) { poisoner_->withdraw_poison(); },
                   [this](const FenceStep& step) {
                     if (const OnStep on_step = on_step_) on_step(step);
                   },
                   [this](const FenceReport& report) { std::exchange(done_, nullptr)(report); },
               },
               *output);
  }
  carrying_out_ = false;
  finish_step();
}

void Fencer::run(const RunCall& call) {
  FenceDevice& device = monitor_->device(call.device);
  ProcessSpec spec = device.call(text_of(call.action));
  spec.timeout = call.timeout;
  if (call.action == DeviceAction::status) device.begin_reading();
  running_ = runner_->run(std::move(spec), [this, &device, action = call.action](const ProcessResult& result) {
    const auto ended = std::move(running_);  // keeps this callback alive until it returns
    if (action == DeviceAction::status) device.take_reading(result);
    const CallResult outcome = result_of(device.config(), action, result);
    if (action == DeviceAction::on && outcome.exit_code == 0) switched_on_at_ = clock_->now();
    rounds_.on_call_done(clock_->now(), outcome);
    carry_out();
  });
}

void Fencer::give_poison() {
  const bool given = poisoner_->poison([this](const PoisonUpdate& news) {
    rounds_.on_poison(clock_->now(), news);
    carry_out();
  });
  if (!given) rounds_.on_poison(clock_->now(), {.not_sent = true});
}

void Fencer::switch_when_synced() {
  if (!sync_ || (!sync_->done() && clock_->now() < sync_->until)) return;
  sync_.reset();
  monitor_->refresh_partner();
  rounds_.proceed(clock_->now());
}

void Fencer::finish_step() {
  if (record_ != nullptr) record_->set(rounds_.pending_power_on());
  const Instant due = sync_ ? clock_->now() + kSyncPoll : rounds_.next_wakeup().value_or(Instant::max());
  if (timer_) return call_again_at(timer_, due);
  timer_ = call_at(
      loop_, due,
      [](sd_event_source*, std::uint64_t, void* context) {
        auto* self = static_cast<Fencer*>(context);
        self->switch_when_synced();
        self->rounds_.tick(self->clock_->now());
        self->carry_out();
        return 0;
      },
      this);
}

}  // namespace hapair::agent
