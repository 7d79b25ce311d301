// The configuration, read anew while the agent runs.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/config/programs_missing.h"
#include "agent/config/reload_rules.h"
#include "agent/daemon/agent.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::agent {
namespace {

// As many as an operator reads at once, and where the others are told.
std::string some_of(const std::vector<std::string>& lines, std::string_view others = "") {
  constexpr std::size_t kShown = 4;
  std::string text;
  for (std::size_t i = 0; i < std::min(lines.size(), kShown); ++i) text += (i == 0 ? "" : "; ") + lines[i];
  if (lines.size() > kShown) text += fmt::format("; and {} more{}", lines.size() - kShown, others);
  return text;
}

bool concerns(const std::vector<std::string>& keys, std::string_view what) {
  return std::ranges::any_of(keys, [what](const std::string& key) { return key.starts_with(what); });
}

}  // namespace

CommandReply Agent::refuse_reload(const std::string& by, const std::string& why) {
  reload_refused_ = why;
  reload_refused_wall_us_ = clock_->wall_us();
  log(Record{.when = clock_->now(),
             .severity = Severity::warning,
             .kind = "reload-refused",
             .pool = {},
             .decision = 0,
             .text = fmt::format("reload of {1} by {0} rejected; the previous configuration is still active: {2}", by,
                                 config_.source.file(), why),
             .fields = {{"by", by}}});
  return {.accepted = false, .text = "the previous configuration is still active: " + why};
}

void Agent::note_refused_file(const std::vector<std::string>& problems) {
  link_.set_refused_config(true);
  refuse_reload("a restart of hapaird", some_of(problems, " (hapair check)"));
}

void Agent::save_configuration() {
  const auto saved =
      ccm::AcceptedConfig("hapaird", config_.source.file(), config_.pair.run_dir).save(*config_.document);
  if (!saved)
    tell(Severity::warning, "config-not-saved", "cannot save the configuration for a restart: " + saved.error());
}

// Programs run with what they were begun with, and places in lists are kept for them.
std::string Agent::why_not_now() const {
  if (std::string moves = engine_.under_way(); !moves.empty()) return moves;
  if (!fencing_->at_rest()) return "a fence device is in use";
  return vetoes_.idle() ? "" : "a veto check is running";
}

CommandReply Agent::reload(const std::string& by) {
  auto next = load_agent_config(config_.source.file(), config_.places);
  if (!next) return refuse_reload(by, some_of(next.error().lines(), " (hapair check)"));
  if (const auto key = ccm::load_keys(next->pair.key_file); !key) {
    return refuse_reload(by, next->source.place("key_file") + ": " + key.error());
  } else if (ccm::fingerprint_of(key->storage) != key_fingerprint_) {
    return refuse_reload(
        by, next->source.remark(
                "key_file", next->pair.key_file +
                                " differs from the key in use; restore it, and change the key with hapair key rotate"));
  }
  const ConfigChange change = change_between(config_, *next);
  if (!change.by_restart.empty()) return refuse_reload(by, some_of(change.by_restart));
  if (const std::string moves = why_not_now(); !change.at_once.empty() && !moves.empty())
    return refuse_reload(by, moves + "; reload again when that has finished");
  reload_refused_.clear();
  link_.set_refused_config(false);
  configured_wall_us_ = clock_->wall_us();
  if (change.at_once.empty()) {
    config_.source = next->source;  // comments and lines may be others
    fencing_->test({});
    return {.accepted = true, .text = "nothing has changed in " + config_.source.file()};
  }
  const std::string changed = some_of(change.at_once);
  const bool alerts = concerns(change.at_once, "alerts");
  const bool network = std::ranges::any_of(change.at_once, [](const std::string& key) {
    return key.contains(".ping_targets") || key.ends_with(".builtin_check");
  });
  take_configuration(std::move(*next), concerns(change.at_once, "fencing") || concerns(change.at_once, "takeover"),
                     network);
  if (alerts) open_alert_agents();
  save_configuration();
  if (concerns(change.at_once, "fencing")) fencing_->reconfigure();
  fencing_->test({});
  log(Record{.when = clock_->now(),
             .severity = Severity::notice,
             .kind = "reloaded",
             .pool = {},
             .decision = 0,
             .text = fmt::format("{} reloaded {}; changed: {}", by, config_.source.file(), changed),
             .fields = {{"by", by}}});
  for (const std::string& sentence : programs_missing(config_)) tell(Severity::warning, "program-missing", sentence);
  step(Tick{});
  return {.accepted = true, .text = "applied: " + changed};
}

// In place, for what others hold on to; all else is the same in both.
void Agent::take_configuration(AgentConfig next, bool anew, bool network_changed) {
  config_.alerts = std::move(next.alerts);
  config_.fencing = std::move(next.fencing);
  config_.takeover = next.takeover;
  config_.giveback = next.giveback;
  config_.hand_over_at_shutdown = next.hand_over_at_shutdown;
  config_.pools = std::move(next.pools);
  config_.source = std::move(next.source);
  config_.document = std::move(next.document);
  pools_.reconfigure(network_changed);
  pair_alerts_.know(config_.fencing.devices);
  const EngineConfig& before = engine_.config();
  engine_.take_policy(clock_->now(), engine_config(config_, before.life, before.first_decision), anew);
}

void Agent::describe_configuration(control::v1::StatusReply& reply) const {
  control::v1::ConfigurationStatus& out = *reply.mutable_configuration();
  out.set_file(config_.source.file());
  out.set_read_wall_us(configured_wall_us_);
  out.set_refused(reload_refused_);
  out.set_refused_wall_us(reload_refused_wall_us_);
}

}  // namespace hapair::agent
