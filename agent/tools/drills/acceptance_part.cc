#include "agent/tools/drills/acceptance_part.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/core.h>

#include <algorithm>
#include <ctime>

#include "agent/base/os/machine_identity.h"
#include "agent/base/os/run_to_end.h"
#include "agent/health/finding.h"
#include "agent/tools/drills/acceptance_steps.h"
#include "agent/tools/drills/inventory.h"
#include "agent/tools/drills/json_fields.h"
#include "ccm/base/crc32c.h"
#include "ccm/base/replace_file.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr int kAcceptanceFormat = 1;
constexpr std::size_t kMaxPartBytes = std::size_t{4} << 20;
constexpr Duration kPartTimeout = std::chrono::seconds(60);

std::string part_file(const Setting& setting) { return setting.config.state_dir + "/acceptance.json"; }

bool is_part(const Json& part) {
  const auto has_text = [](const Json& json, const char* key) { return json.contains(key) && json[key].is_string(); };
  const auto is_step = [&](const Json& step) {
    return has_text(step, "name") && has_text(step, "state") && has_text(step, "text") && has_text(step, "ended");
  };
  return has_text(part, "site") && part.value("format", Json()) == kAcceptanceFormat && part.contains("steps") &&
         part["steps"].is_array() && std::all_of(part["steps"].begin(), part["steps"].end(), is_step);
}

// The tests are simply repeated if the file is missing or damaged.
Json load_part(const Setting& setting) {
  Json part = Json::parse(read_file(part_file(setting), kMaxPartBytes).value_or(""), nullptr, false);
  return is_part(part) ? part : Json{{"format", kAcceptanceFormat}, {"site", ""}, {"steps", Json::array()}};
}

std::expected<void, std::string> save_part(const Setting& setting, const Json& part) {
  return replace_file(part_file(setting), cli::line_of(part), Durability::on_disk);
}

// A lock on the open file, which can be queried without taking it.
int control_lock(const Fd& file, int command, struct flock& lock) {
  lock = {};
  lock.l_type = F_WRLCK;
  return ::fcntl(file.get(), command, &lock);
}

Fd open_lock_file(const Setting& setting) {
  const std::string path = setting.config.pair.run_dir + "/acceptance.lock";
  return Fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
}

}  // namespace

Json own_part(const cli::Common& common, const Setting& setting, bool in_full) {
  struct flock lock{};
  const bool running = control_lock(open_lock_file(setting), F_OFD_GETLK, lock) == 0 && lock.l_type != F_UNLCK;
  Json part = load_part(setting);
  for (Json& step : part["steps"]) {
    if (!running && step["state"] == "running") step["state"] = "waiting";
  }
  std::string silence;
  const std::optional<Status> status = status_here(common, silence);
  part["node"] = setting.config.pair.node.text();
  part["running"] = running;
  part["allow"] = setting.drills.allow;
  part["awaits_test"] = status && std::ranges::any_of(status->health().findings(), agent::awaits_acceptance);
  if (!in_full) return part;
  Json tested = part["hardware"] = inventory_of(setting.config);
  for (const char* untested : {"software", "disks"}) tested.erase(untested);
  Json config =
      Json::parse(read_file(common.config, kMaxPartBytes).value_or(""), nullptr, false, /*ignore_comments=*/true);
  if (config.is_object()) config.erase("drills");
  const std::string all = cli::line_of(tested) + machine_identity() + cli::line_of(config);
  // Short, so that it tells nothing about a password in the file.
  part["machine"] = fmt::format("{:04x}", crc32c(std::as_bytes(std::span(all))) & 0xffffU);
  return part;
}

std::expected<Json, std::string> partner_part(const Setting& setting, bool in_full) {
  const std::string partner = setting.config.pair.partner.text();
  const agent::ProcessResult result = agent::run_attached(
      on_partner(setting.drills, {"hapair", "drill", "part", in_full ? "describe" : "progress"}), kPartTimeout);
  Json part = answer_in(result.out);
  if (result.succeeded() && is_part(part) && part["node"] == partner) return part;
  if (result.succeeded()) return std::unexpected("drills.partner_command does not reach " + partner);
  if (result.end == agent::ProcessResult::End::exited && result.code == static_cast<int>(cli::Exit::usage))
    return std::unexpected(partner + " has an older hapair; upgrade it first");
  return std::unexpected(fmt::format(
      "{0} cannot run commands on {1}: {2}. On {0}, ssh root@{1} must work without a password",
      setting.config.pair.node.view(), partner, agent::objection_of(result, setting.drills.partner_command.front())));
}

std::string site_of(const Json& one, const Json& other) {
  const auto [first, second] = std::minmax({text(one, "machine"), text(other, "machine")});
  return first + second;
}

std::expected<Fd, std::string> lock_acceptance(const Setting& setting) {
  Fd file = open_lock_file(setting);
  struct flock lock{};
  if (!file.valid()) return std::unexpected(errno_text(setting.config.pair.run_dir));
  if (control_lock(file, F_OFD_SETLK, lock) != 0)
    return std::unexpected("the acceptance is already running on " + setting.config.pair.node.text());
  return file;
}

std::expected<void, std::string> plan_part(const cli::Common& common, const Setting& setting,
                                           const PartOptions& options) {
  const auto partner = partner_part(setting, false);
  if (!partner) return std::unexpected(partner.error());
  const Json allowed = partner->value("allow", Json::array());
  const PairView view = observe_pair(common, setting.drills);
  if (!view.here || !view.there) return std::unexpected("hapaird must run on both nodes: " + view.silence);
  Json part = load_part(setting);
  const Json earlier = !options.again && part["site"] == options.site ? part["steps"] : Json::array();
  part["site"] = options.site;
  part["steps"] = Json::array();
  for (const AcceptanceStep& step : acceptance_steps(setting.config, view)) {
    if (!step.fault.empty() && std::find(allowed.begin(), allowed.end(), step.fault) == allowed.end())
      return std::unexpected(
          fmt::format("add {} to drills.allow on {}", step.fault, setting.config.pair.partner.view()));
    const auto kept = std::find_if(earlier.begin(), earlier.end(), [&](const Json& each) {
      return each["name"] == step.name && each["state"] == "passed" && !step.overdue;
    });
    part["steps"].push_back(
        kept != earlier.end() ? *kept : Json{{"name", step.name}, {"state", "waiting"}, {"text", ""}, {"ended", ""}});
  }
  return save_part(setting, part);
}

std::expected<void, std::string> run_part(const cli::Common& common, const Setting& setting, const PartOptions& options,
                                          const std::function<void(const Json& step)>& changed) {
  Json part = load_part(setting);
  for (Json& step : part["steps"]) {
    if (step["state"] == "passed") continue;
    step["state"] = "running";
    if (auto saved = save_part(setting, part); !saved) return saved;
    changed(step);
    const StepResult result = run_step(text(step, "name"), {common, setting, options.patience});
    step["state"] = result ? "passed" : "failed";
    step["text"] = result ? *result : result.error();
    step["ended"] = fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(std::time(nullptr)));
    if (auto saved = save_part(setting, part); !saved) return saved;
    changed(step);
    if (!result) break;
  }
  return {};
}

}  // namespace hapair::drills
