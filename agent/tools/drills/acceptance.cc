#include "agent/tools/drills/acceptance.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <set>
#include <thread>

#include "agent/base/os/run_to_end.h"
#include "agent/tools/client/length.h"
#include "agent/tools/drills/acceptance_part.h"
#include "agent/tools/drills/acceptance_report.h"
#include "agent/tools/drills/acceptance_steps.h"
#include "agent/tools/drills/json_fields.h"
#include "agent/tools/render/answer.h"

namespace hapair::drills {
namespace {

using cli::Exit;
using cli::Json;

constexpr Duration kProgressPoll = std::chrono::seconds(3);
constexpr Duration kOrderPatience = std::chrono::seconds(60);

using Failed = std::unexpected<cli::Failure>;
Failed failed(std::string why) { return Failed({Exit::failed, std::move(why)}); }

Exit print_report(const Json& report, bool json) {
  json ? cli::print_json(report) : cli::print(acceptance_text(report));
  return report.value("ok", false) ? Exit::ok : Exit::failed;
}

class Acceptance {
 public:
  Acceptance(const cli::Common& common, const Setting& setting)
      : common_(common),
        setting_(setting),
        node_(setting.config.pair.node.text()),
        partner_(setting.config.pair.partner.text()) {}

  std::expected<Json, cli::Failure> report() {
    const auto theirs = partner_part(setting_, true);
    if (!theirs) return failed(theirs.error());
    const Json own = own_part(common_, setting_, true);
    part_.site = site_of(own, *theirs);
    return acceptance_report(setting_.config.pair.pair.text(), own, *theirs);
  }

  std::expected<Json, cli::Failure> run(const RunOptions& options, Duration patience) {
    part_.again = options.again;
    part_.patience = patience;
    if (follow()) return report();
    auto before = report();
    if (!before || (before->value("ok", false) && !options.again)) return before;
    if (const auto missing = missing_of(protection(setting_.config, observe_pair(common_, setting_.drills)));
        !missing.empty())
      say("The tests wait until the pair is healthy: " + missing.front() + "\n");
    if (const auto sure = confirm_pair(common_, setting_.config, options.yes, impact()); !sure)
      return Failed(sure.error());
    if (const auto done = test_partner(); !done) return failed(done.error());
    if (has_passed(own_part(common_, setting_, false))) {
      say(fmt::format(
          "{1} now tests {0}, which may end this session. To follow the rest, run this command again on either node.\n",
          node_, partner_));
      if (const auto started = order("start"); !started) return failed(started.error());
      follow();
    }
    return report();
  }

 private:
  void say(const std::string& text) const {
    if (common_.json) return;
    cli::print(text);
    std::fflush(stdout);
  }

  [[nodiscard]] std::string impact() const {
    return fmt::format(
        "The acceptance resets and switches off {} and then {}, each up to three times.\nImpact: the pools stay served "
        "by the other node, and their clients see short pauses",
        partner_, node_);
  }

  [[nodiscard]] std::expected<void, std::string> order(const char* action) const {
    std::vector<std::string> words{
        "hapair", "drill",    "part",         action,
        "--site", part_.site, "--patience-s", std::to_string(part_.patience / std::chrono::seconds(1))};
    if (part_.again) words.emplace_back("--again");
    const agent::ProcessResult result =
        agent::run_attached(on_partner(setting_.drills, std::move(words)), kOrderPatience);
    if (result.succeeded()) return {};
    return std::unexpected(partner_ + ": " + agent::objection_of(result, "hapair"));
  }

  // Both halves are planned first, so that nothing is switched off unless each node reaches the other.
  std::expected<void, std::string> test_partner() {
    const auto lock = lock_acceptance(setting_);
    if (!lock) return std::unexpected(lock.error());
    if (auto planned = order("plan"); !planned) return planned;
    if (auto planned = plan_part(common_, setting_, part_); !planned) return planned;
    return run_part(common_, setting_, part_, [this](const Json& step) { show(partner_, step); });
  }

  void show(const std::string& tested_node, const Json& step) {
    if (std::string line = step_line(tested_node, step); step["state"] != "waiting" && shown_.insert(line).second)
      say(line);
  }

  // Shows the steps while a test runs on either node. Returns false if none does.
  bool follow() {
    for (bool followed = false;; followed = true, std::this_thread::sleep_for(kProgressPoll)) {
      Json part = own_part(common_, setting_, false);
      const bool own = part.value("running", false);
      if (!own) part = partner_part(setting_, false).value_or(Json::object());
      if (!part.value("running", false)) return followed;
      for (const Json& step : part["steps"]) show(own ? partner_ : node_, step);
    }
  }

  const cli::Common& common_;
  const Setting& setting_;
  std::string node_;
  std::string partner_;
  PartOptions part_;
  std::set<std::string> shown_;
};

std::expected<void, std::string> plan_own_part(const cli::Common& common, const Setting& setting,
                                               const PartOptions& options) {
  const auto lock = lock_acceptance(setting);
  if (!lock) return std::unexpected(lock.error());
  return plan_part(common, setting, options);
}

std::expected<void, std::string> start_own_part(const cli::Common& common, const Setting& setting,
                                                const PartOptions& options) {
  const auto lock = lock_acceptance(setting);
  if (!lock) return std::unexpected(lock.error());
  if (::daemon(/*nochdir=*/1, /*noclose=*/0) != 0) return std::unexpected(errno_text("fork"));
  return run_part(common, setting, options, [](const Json&) {});
}

std::expected<void, std::string> test_own_writes(const Setting& setting, const std::string& pool) {
  std::vector<std::string> words = reserve_command(setting.config, pool, "test-writes");
  if (words.empty()) return std::unexpected(pool + " has no reservation");
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::execv(arguments.front(), arguments.data());
  return std::unexpected(errno_text(words.front()));
}

}  // namespace

Exit accept(const cli::Common& common, const RunOptions& options) {
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  const auto patience_us = cli::parse_length_us(options.wait_limit);
  if (!patience_us || *patience_us < 1'000'000)
    return cli::complain(common,
                         {Exit::usage, "--patience: found \"" + options.wait_limit + "\"; allowed: 30s, 10m, 2h"});
  if (!options.length.empty() || !options.probe.empty() || !options.probe_at.empty())
    return cli::complain(
        common, {Exit::usage, "the acceptance takes neither --for nor --probe; set drills.probe on both nodes"});
  if (setting->config.arbiter == agent::ArbiterKind::pacemaker)
    return cli::complain(common,
                         {Exit::failed, "the arbiter is pacemaker; test failover with the cluster's own commands"});
  const auto report = Acceptance(common, *setting).run(options, std::chrono::microseconds(*patience_us));
  if (!report) return cli::complain(common, report.error());
  if (!common.json) cli::print("\n");
  return print_report(*report, common.json);
}

Exit report_acceptance(const cli::Common& common, bool json) {
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  const auto report = Acceptance(common, *setting).report();
  if (!report) return cli::complain(common, report.error());
  print_report(*report, json);
  return Exit::ok;
}

Exit serve_part(const cli::Common& common, const PartRequest& request) {
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  const PartOptions options{request.site, request.again, std::chrono::seconds(request.patience_s)};
  std::expected<void, std::string> done;
  if (request.action == "plan") {
    done = plan_own_part(common, *setting, options);
  } else if (request.action == "start") {
    done = start_own_part(common, *setting, options);
  } else if (request.action == "writes") {
    done = test_own_writes(*setting, request.pool);
  } else {
    cli::print_json(own_part(common, *setting, request.action == "describe"));
  }
  return done ? Exit::ok : cli::complain(common, {Exit::failed, done.error()});
}

}  // namespace hapair::drills
