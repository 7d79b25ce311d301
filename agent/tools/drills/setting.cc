#include "agent/tools/drills/setting.h"

#include <fmt/core.h>
#include <google/protobuf/util/json_util.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <iostream>
#include <utility>

#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/tools/render/answer.h"

namespace hapair::drills {

using cli::Common;
using cli::Exit;
using cli::Json;

namespace {

// `json` is the output of `hapair status --json`. Its counters are not in Protobuf's own format, and no drill needs
// them.
std::optional<Status> status_in(Json json) {
  if (!json.is_object() || json.contains("error")) return std::nullopt;
  for (const char* counters : {"control", "tally"}) json.erase(counters);
  if (Json& ccm = json["ccm"]; ccm.is_object()) {
    for (const char* counters : {"rails", "networks"}) ccm.erase(counters);
  }
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  Status status;
  if (!google::protobuf::util::JsonStringToMessage(json.dump(), &status, options).ok()) return std::nullopt;
  return status;
}

}  // namespace

std::expected<Setting, cli::Failure> load(const Common& common) {
  auto config = agent::load_agent_config(common.config);
  if (!config) return std::unexpected(cli::Failure{Exit::configuration, config.error().lines().front()});
  auto drills = agent::load_drill_config(common.config);
  if (!drills) return std::unexpected(cli::Failure{Exit::configuration, drills.error().lines().front()});
  if (std::vector<std::string>& words = drills->partner_command; words.empty()) {
    words = agent::ssh_command(config->pair.partner.text());
    if (const std::string found = agent::program_named(words.front()); !found.empty()) words.front() = found;
  }
  return Setting{std::move(*config), std::move(*drills)};
}

std::expected<const Fault*, cli::Failure> find_fault(const std::string& name) {
  if (const Fault* fault = fault_named(name); fault != nullptr) return fault;
  const std::string near = nearest_fault(name);
  return std::unexpected(
      cli::Failure{Exit::usage, fmt::format("unknown fault \"{}\"{}; hapair drill list shows all faults", name,
                                            near.empty() ? "" : fmt::format("; did you mean {}?", near))});
}

std::expected<void, cli::Failure> confirm_pair(const Common& common, const agent::AgentConfig& config, std::string yes,
                                               const std::string& impact) {
  const std::string pair = config.pair.pair.text();
  if (yes.empty() && ::isatty(STDIN_FILENO) == 1 && !common.json) {
    cli::print(fmt::format("{}.\nType the pair's name ({}) to start: ", impact, pair));
    std::fflush(stdout);
    std::getline(std::cin, yes);
  }
  if (yes == pair) return {};
  return std::unexpected(
      cli::Failure{Exit::usage, yes.empty() ? fmt::format("confirm the pair's name with --yes {}", pair)
                                            : fmt::format("\"{}\" does not match this pair's name, {}", yes, pair)});
}

std::vector<std::string> on_this_node(const Common& common, std::vector<std::string> words) {
  std::error_code ignored;
  std::vector<std::string> all{std::filesystem::read_symlink("/proc/self/exe", ignored).string(), "--config",
                               common.config};
  if (!common.socket.empty()) all.insert(all.end(), {"--socket", common.socket});
  all.insert(all.end(), words.begin(), words.end());
  return all;
}

std::vector<std::string> on_partner(const agent::DrillConfig& drills, std::vector<std::string> words) {
  words.insert(words.begin(), drills.partner_command.begin(), drills.partner_command.end());
  return words;
}

Json answer_in(const std::string& output) { return Json::parse(agent::last_line(output), nullptr, false); }

std::optional<Status> status_here(const Common& common, std::string& silence) {
  control::v1::Request request;
  request.mutable_status();
  const auto reply = cli::ask(common, request);
  if (reply) return reply->status();
  silence = reply.error().text;
  return std::nullopt;
}

PairView observe_pair(const Common& common, const agent::DrillConfig& drills) {
  PairView view;
  view.here = status_here(common, view.silence);
  const auto ran = agent::run_attached(on_partner(drills, {"hapair", "status", "--json"}), kPartnerTimeout);
  const Json there = answer_in(ran.out);
  view.there = status_in(there);
  if (view.here && !view.there) {
    using End = agent::ProcessResult::End;
    view.silence = ran.end == End::could_not_start ? ran.reason
                   : there.is_object()             ? there.value("error", "its status cannot be read")
                   : ran.end == End::timed_out ? fmt::format("no answer within {:.0f} s", ms_of(kPartnerTimeout) / 1000)
                                               : "running hapair status through ssh or drills.partner_command failed";
  }
  return view;
}

}  // namespace hapair::drills
