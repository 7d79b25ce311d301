#include "agent/daemon/reloader.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "agent/daemon/engine_config.h"
#include "agent/daemon/reload_plan.h"
#include "agent/rules/change_rules.h"
#include "agent/rules/disk_record.h"
#include "ccm/base/join.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::agent {
namespace {

// Joins the first few lines, and says how many more there are.
std::string some_of(const std::vector<std::string>& lines, std::string_view others = "") {
  constexpr std::size_t kShown = 4;
  std::string text;
  for (std::size_t i = 0; i < std::min(lines.size(), kShown); ++i) append_item(text, lines[i], "; ");
  if (lines.size() > kShown) text += fmt::format("; and {} more{}", lines.size() - kShown, others);
  return text;
}

void swap_resources_of(AgentConfig& one, AgentConfig& other) {
  for (PoolConfig& pool : one.pools) {
    const auto same = std::ranges::find(other.pools, pool.name, &PoolConfig::name);
    if (same != other.pools.end()) std::swap(pool.resources, same->resources);
  }
}

// A new hapaird may count the turns from its own start if the partner is deaf. FenceMonitor keeps the length of a turn.
bool shifts_turns(const AgentConfig& active, const AgentConfig& next) {
  const EnginePolicy before = engine_config(active).policy;
  const EnginePolicy after = engine_config(next).policy;
  return needs_new_engine(active, next) || before.silence != after.silence ||
         before.takeover_hold != after.takeover_hold || before.fence_delay != after.fence_delay;
}

}  // namespace

Reloader::Reloader(sd_event* loop, const Clock& clock, AgentConfig& config, PoolServices& pools,
                   std::string key_fingerprint, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      config_(config),
      pools_(pools),
      key_fingerprint_(std::move(key_fingerprint)),
      hooks_(std::move(hooks)),
      read_wall_us_(clock.wall_us()) {}

void Reloader::start(const StartNotes& notes) {
  save(config_);
  record_disks_in_background();
  const ccm::AcceptedConfig marker = reload_marker(config_);
  const bool interrupted = marker.exists() && notes.previous_pools;
  marker.remove();
  if (!notes.problems.empty()) {
    hooks_.set_refused(true);
    refuse("a restart of hapaird", some_of(notes.problems, " (hapair check)"));
  } else if (interrupted) {
    refuse("an operator", {"hapaird ended during the reload; run hapair reload again"});
  } else {
    due_ = notes.previous_pools;
  }
}

std::expected<Reloader::Pending, Refused> Reloader::prepare(const std::string& by) const {
  hooks_.expect_delay();
  auto next = load_agent_config(config_.source.file(), config_.places);
  if (!next) return std::unexpected(some_of(next.error().lines(), " (hapair check)"));
  const auto keys = ccm::load_keys(next->pair.key_file);
  if (!keys) return std::unexpected(next->source.place("key_file") + ": " + keys.error());
  if (ccm::fingerprint_of(keys->storage) != key_fingerprint_) {
    return std::unexpected(next->source.remark(
        "key_file",
        next->pair.key_file + " differs from the key in use; restore it, and change the key with hapair key rotate"));
  }
  ConfigChange change = change_between(config_, *next);
  if (!change.by_restart.empty()) return std::unexpected(some_of(change.by_restart));
  ChangeFindings found = check_change(config_, *next);
  if (!found.problems.empty()) return std::unexpected(some_of(found.problems));
  if (const auto problems = pools_.storage().problems_in(*next); !problems.empty())
    return std::unexpected(some_of(problems, " (hapair check)"));
  if (hooks_.turns_fixed() && shifts_turns(config_, *next)) {
    return std::unexpected(Refused(
        fmt::format("this change would shift the turns to fence, so both nodes could lose power. Leave the pools and "
                    "the takeover timing as they were for now; reload again when {} is back or confirmed down",
                    config_.pair.partner.view()),
        true));
  }
  std::vector<std::string> steps = reload_steps(config_, *next);
  const bool restarts = needs_new_engine(config_, *next);
  return Pending{std::move(*next), std::move(change), by, std::move(steps), std::move(found.notes), restarts};
}

CommandReply Reloader::plan() const {
  if (pending_ || restarting_) return {.accepted = false, .text = "another reload is in progress"};
  const auto pending = prepare({});
  if (!pending) return {.accepted = false, .text = pending.error().why};
  std::string text;
  for (const std::string& step : pending->steps) text += step + "\n";
  for (const std::string& key : pending->change.at_once) {
    if (pending->steps.empty() || !key.starts_with("pools")) text += "apply " + key + "\n";
  }
  for (const std::string& note : pending->notes) text += note + "\n";
  return {.accepted = true, .text = text};
}

CommandReply Reloader::reload(const std::string& by) {
  if (pending_ || restarting_) return {.accepted = false, .text = "another reload is in progress"};
  due_ = false;
  auto pending = prepare(by);
  if (!pending) return refuse(by, pending.error());
  if (const std::string busy = hooks_.busy(); !pending->change.at_once.empty() && !busy.empty())
    return refuse(by, {busy + "; reload again when that has finished", true});
  refused_.clear();
  if (pending->steps.empty()) return apply(std::move(*pending));
  pending_ = std::move(*pending);
  const std::string steps = some_of(pending_->steps) + (pending_->notes.empty() ? "" : ". " + some_of(pending_->notes));
  log(Severity::notice, "reloading", fmt::format("{} began a reload of {}: {}", by, config_.source.file(), steps), by);
  // If saving fails, the next hapaird resumes an interrupted reload.
  std::ignore = reload_marker(config_).save(*config_.document);
  EngineConfig next = engine_config(pending_->next);
  hooks_.step(ChangePools{std::move(next.pools), next.shared_config_hash, pools_.storage().moves_in(pending_->next)});
  return {.accepted = true, .text = steps, .under_way = true};
}

void Reloader::check_storage(const CheckStorage& command) {
  if (command.for_reload) return pools_.storage().check(command, pending_->next.pools);
  pools_.storage().check(command, {});
}

// Also saves the configuration, because a restarted hapaird must know which resources may be running.
void Reloader::swap_resources() {
  swap_resources_of(config_, pending_->next);
  pools_.resources_replaced(pending_->next.pools);
  pending_->swapped = !pending_->swapped;
  save(pending_->swapped ? pending_->next : config_);
}

void Reloader::on_pools_changed(const PoolsChanged& result) {
  pending_->outcome = {result.problem, result.busy};
  finishing_ = call_soon(
      loop_,
      [](sd_event_source*, void* self) {
        static_cast<Reloader*>(self)->finish();
        return 0;
      },
      this);
}

void Reloader::finish() {
  if (!pending_ || !pending_->outcome || (pending_->swapped && !pending_->restarts && !hooks_.busy().empty())) return;
  Pending pending = *std::exchange(pending_, std::nullopt);
  reload_marker(config_).remove();
  if (pending.outcome && !pending.outcome->why.empty()) refuse(pending.by, *pending.outcome, pending.swapped);
  if (!pending.swapped) return;
  if (pending.restarts) {
    log(Severity::notice, "reloaded",
        fmt::format("{} reloaded {}: {}", pending.by, config_.source.file(), some_of(pending.steps)), pending.by);
    restarting_ = true;
    return hooks_.restart();
  }
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) pending.next.pools[i].resources = config_.pools[i].resources;
  apply(std::move(pending));
}

CommandReply Reloader::apply(Pending pending) {
  hooks_.set_refused(false);
  read_wall_us_ = clock_.wall_us();
  hooks_.take_settings(std::move(pending.next), pending.change);
  if (pending.change.at_once.empty())
    return {.accepted = true, .text = "nothing has changed in " + config_.source.file()};
  save(config_);
  if (!pending.steps.empty()) record_disks_in_background();
  const std::string changed = some_of(pending.steps.empty() ? pending.change.at_once : pending.steps);
  log(Severity::notice, "reloaded",
      fmt::format("{} reloaded {}; changed: {}", pending.by, config_.source.file(), changed), pending.by);
  hooks_.step(Tick{});
  return {.accepted = true, .text = "applied: " + changed};
}

void Reloader::poll(bool settled) {
  finish();
  if (due_ && settled && hooks_.busy().empty()) reload("a restart of hapaird");
}

CommandReply Reloader::refuse(const std::string& by, const Refused& refusal, bool changed) {
  const std::string& why = refusal.why;
  refusal_passes_ = refusal.passes;
  refused_ = changed ? "it could not be undone, so the new pools are active after all: " + why : why;
  partly_applied_ = changed;
  refused_wall_us_ = clock_.wall_us();
  const std::string text = changed ? refused_ : "the previous configuration is still active: " + why;
  log(Severity::warning, "reload-refused",
      fmt::format("reload of {} by {} rejected; {}", config_.source.file(), by, text), by);
  return {.accepted = false, .text = text, .retry = refusal.passes};
}

void Reloader::log(Severity severity, const std::string& kind, const std::string& text, const std::string& by) const {
  Record record{clock_.now(), severity, kind, {}, 0, text, {}};
  if (!by.empty()) record.fields.emplace_back("by", by);
  hooks_.log(std::move(record));
}

void Reloader::save(const AgentConfig& config) const {
  const auto saved = ccm::AcceptedConfig("hapaird", config.source.file(), config.pair.run_dir).save(*config.document);
  if (!saved)
    log(Severity::warning, "config-not-saved", "cannot save the configuration for a restart: " + saved.error());
}

void Reloader::record_disks_in_background() {
  constexpr Duration kRetryPause = std::chrono::seconds(30);
  constexpr Duration kUntilReplaced = std::chrono::hours(24);
  recording_.emplace(
      loop_,
      [config = config_, kRetryPause, kUntilReplaced](const std::stop_token&) {
        const auto recorded = record_disks(config);
        return BackgroundPoll<std::string>::Round{recorded ? "" : recorded.error(),
                                                  recorded ? kUntilReplaced : kRetryPause};
      },
      [this, logged = false](const std::string& problem) mutable {
        if (!problem.empty() && !std::exchange(logged, true))
          log(Severity::warning, "config-not-saved", "cannot record the numbers of the offered disks: " + problem);
      });
}

void Reloader::describe(control::v1::ConfigurationStatus& status) const {
  status.set_file(config_.source.file());
  status.set_read_wall_us(read_wall_us_);
  status.set_refused(refused_);
  status.set_refused_wall_us(refused_wall_us_);
  status.set_partly_applied(partly_applied_ && !refused_.empty());
  status.set_retry(refusal_passes_ && !refused_.empty());
  status.set_reloading(pending_ || restarting_ || due_);
}

}  // namespace hapair::agent
