// `hapair job add` and `hapair job remove`.
#include <fmt/core.h>

#include <memory>

#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/job_entries.h"
#include "agent/tools/render/answer.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {
namespace {

struct JobOptions {
  ApplyOptions apply;
  std::string pool;
  std::string timer;

  // As for systemctl, the ending may be left out.
  [[nodiscard]] std::string unit() const { return timer.ends_with(".timer") ? timer : timer + ".timer"; }
};

Exit change_job(const Common& common, const JobOptions& options, bool add) {
  if (const auto encoded = check_encoding(options.timer); !encoded)
    return complain(common, {Exit::usage, encoded.error()});
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  auto jobs = JobEntries::of(*pair, options.pool);
  if (!jobs) return complain(common, jobs.error());
  if (add) jobs->set(options.unit());
  if (!add) jobs->remove(options.unit());
  auto request = request_for(common, *pair, jobs->text());
  if (request && add) {
    request->notes.push_back(
        fmt::format("The job runs once now, and then by its timer. To see its last success, run: hapair pool status {}",
                    options.pool));
  } else if (request) {
    request->only_removes = true;
    if (!jobs->has(options.unit()))
      request->error_if_unchanged =
          fmt::format("{0} has no job {1}; see hapair pool status {0}", options.pool, options.unit());
  }
  return apply_request(common, *pair, request, options.apply);
}

}  // namespace

void add_job(CommandLine& line) {
  const auto options = std::make_shared<JobOptions>();
  const arguments::Command group = line.add_group("job", {.what = "back up a pool, or let any systemd timer follow it",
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
  add_backup_jobs(line, group);
  add_edit("add", "make a timer follow a pool", "Install the timer and its service on both nodes first.");
  add_edit("remove", "end a job, and remove it from its pool", "The timer's files are kept, and it stays disabled.");
}

}  // namespace hapair::cli
