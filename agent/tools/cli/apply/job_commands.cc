// `hapair job add` and `hapair job remove`.
#include <fmt/core.h>

#include <algorithm>
#include <memory>

#include "agent/base/os/text.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/config_text.h"
#include "agent/tools/render/answer.h"
#include "agent/types/job/job_type.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

struct JobOptions {
  ApplyOptions apply;
  std::string pool;
  std::string timer;

  // As for systemctl, the ending may be left out.
  [[nodiscard]] std::string unit() const { return timer.ends_with(".timer") ? timer : timer + ".timer"; }
};

std::string new_job_name(const agent::PoolConfig& pool, const std::string& timer) {
  constexpr std::size_t kLongestStem = 24;
  std::string stem = "job-" + in_lower_case(timer.substr(0, timer.rfind('.')));
  std::ranges::replace_if(stem, [](char c) { return !letters_and({&c, 1}, ""); }, '-');
  stem.resize(std::min(stem.size(), kLongestStem));
  std::string name = stem;
  for (int number = 2; std::ranges::count(pool.resources, name, &agent::ResourceConfig::name) > 0; ++number)
    name = fmt::format("{}-{}", stem, number);
  return name;
}

// It does not follow the servers and addresses, so it starts and stops beside them.
std::string job_entry(const agent::PoolConfig& pool, const std::string& timer) {
  std::string after;
  for (const agent::ResourceConfig& resource : pool.resources) {
    if (agent::precedes_jobs(resource)) append_item(after, in_json(resource.name));
  }
  return fmt::format(R"(        {{"name": {}, "type": "{}", "after": [{}], "parameters": {{"timer": {}}}}})",
                     in_json(new_job_name(pool, timer)), agent::kJobType, after, in_json(timer));
}

Exit change_job(const Common& common, const JobOptions& options, bool add) {
  if (const auto encoded = check_encoding(options.timer); !encoded)
    return complain(common, {Exit::usage, encoded.error()});
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const agent::PoolList& pools = pair->config.pools;
  const auto pool = std::ranges::find_if(pools, [&](const auto& each) { return each.name.view() == options.pool; });
  if (pool == pools.end())
    return complain(common, {Exit::failed, "there is no pool " + options.pool + "; see hapair pool list"});
  const auto job = std::ranges::find_if(pool->resources, [&options](const agent::ResourceConfig& each) {
    return each.type == agent::kJobType && each.parameter("timer") == options.unit();
  });
  const bool exists = job != pool->resources.end();
  ConfigText file(pair->text);
  TextPath path{"pools", std::to_string(pool - pools.begin()), "resources"};
  if (add && !exists) file.append(path, job_entry(*pool, options.unit()));
  path.push_back(std::to_string(job - pool->resources.begin()));
  if (!add && exists) file.erase(path);
  auto request = request_for(common, *pair, file.text());
  if (request && add) {
    request->notes.push_back(
        fmt::format("The job runs once now, and then by its timer. To see its last success, run: hapair pool status {}",
                    options.pool));
  } else if (request) {
    request->only_removes = true;
    if (!exists)
      request->error_if_unchanged =
          fmt::format("{0} has no job {1}; see hapair pool status {0}", options.pool, options.unit());
  }
  return apply_request(common, *pair, request, options.apply);
}

}  // namespace

void add_job(CommandLine& line) {
  const auto options = std::make_shared<JobOptions>();
  const arguments::Command group = line.add_group("job", {.what = "let a systemd timer run only where a pool is served",
                                                          .example = "hapair job add pool-a backup.timer"});
  const auto add_edit = [&](const std::string& name, const char* what, const char* notes) {
    arguments::Command command = line.add(
        name,
        {.what = what,
         .example = "hapair job " + name + " pool-a backup.timer",
         .endings = apply_endings(),
         .json = false,
         .notes = notes},
        [&line, options, add = name == "add"] { return change_job(line.common(), *options, add); }, group);
    command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
    command.add_option("timer", options->timer, "the timer's unit").type_name("TIMER").required();
    add_change_options(command, options->apply);
  };
  add_edit("add", "make a timer follow a pool", "Install the timer and its service on both nodes first.");
  add_edit("remove", "end a job, and remove it from its pool", "The timer's files are kept, and it stays disabled.");
}

}  // namespace hapair::cli
