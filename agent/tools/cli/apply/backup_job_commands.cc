// `hapair job sanoid` and `hapair job restic`.
#include <fmt/core.h>

#include <memory>
#include <set>

#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/job_entries.h"
#include "agent/tools/cli/apply/missing_files.h"
#include "agent/tools/render/answer.h"
#include "agent/types/job/job_recipe.h"

namespace hapair::cli {
namespace {

struct BackupJobOptions {
  ApplyOptions apply;
  std::string pool;
  std::string keep;
  std::string copy_to;
  std::string repository;
  std::string password_file;
  std::string environment_file;
  std::string schedule;
};

// Both nodes try, because the standby would otherwise show a missing ssh key only after a failover.
Checked try_both_nodes(const Common& common, const PairContact& pair, const BackupJobOptions& options,
                       Delivery delivery) {
  const PairNode own(common, pair.config.pair.node.text());
  delivery.node = own.name();
  delivery.creates_repository = true;
  if (const Checked done = own.change(ApplyStep::try_job, delivery); !done)
    return std::unexpected(own.name() + ": " + done.error());
  if (options.apply.partner_down) return {};
  std::set<std::string> paths{options.password_file, options.environment_file};
  paths.erase("");
  const auto files = delivery_of_files(paths);
  if (!files) return std::unexpected(files.error());
  delivery.node = pair.partner.name();
  delivery.creates_repository = false;
  Checked done = paths.empty() ? Checked() : pair.partner.change(ApplyStep::copy_files, *files);
  if (done) done = pair.partner.change(ApplyStep::try_job, delivery);
  return done ? done : std::unexpected(pair.partner.name() + ": " + done.error());
}

// These return the timer of the job that copies to another machine, if there is one.
std::string edit_sanoid(const BackupJobOptions& options, JobEntries& jobs) {
  jobs.set(recipe_timer("sanoid", options.pool), {{"keep", options.keep}});
  for (std::size_t position = 0; position < jobs.pool().resources.size(); ++position) {
    if (could_show_snapshots(jobs.pool().resources[position]))
      jobs.set_parameter(position, "previous_versions", "true");
  }
  if (options.copy_to.empty()) return {};
  jobs.set(recipe_timer("syncoid", options.pool), {{"copy_to", options.copy_to}});
  return recipe_timer("syncoid", options.pool);
}

std::string edit_restic(const BackupJobOptions& options, JobEntries& jobs) {
  jobs.set(recipe_timer("restic", options.pool), {{"repository", options.repository},
                                                  {"password_file", options.password_file},
                                                  {"environment_file", options.environment_file},
                                                  {"keep", options.keep},
                                                  {"schedule", options.schedule}});
  return recipe_timer("restic", options.pool);
}

Exit set_backup_job(const Common& common, const BackupJobOptions& options,
                    std::string (*edit)(const BackupJobOptions&, JobEntries&)) {
  for (const std::string& text : {options.keep, options.copy_to, options.repository, options.password_file,
                                  options.environment_file, options.schedule}) {
    if (const Checked encoded = check_encoding(text); !encoded) return complain(common, {Exit::usage, encoded.error()});
  }
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  auto jobs = JobEntries::of(*pair, options.pool);
  if (!jobs) return complain(common, jobs.error());
  Delivery delivery;
  delivery.timer = edit(options, *jobs);
  auto request = request_for(common, *pair, jobs->text());
  if (!request) return apply_request(common, *pair, request, options.apply);
  delivery.text = request->text;
  delivery.pool = options.pool;
  delivery.lock_wait_s = 30;
  if (!delivery.timer.empty()) request->first_step = [&] { return try_both_nodes(common, *pair, options, delivery); };
  if (!options.password_file.empty())
    request->notes.push_back(
        fmt::format("Keep a copy of {} outside this pair. Nothing can be restored without it.", options.password_file));
  request->notes.push_back("To see the last success, run: hapair pool status " + options.pool);
  return apply_request(common, *pair, request, options.apply);
}

}  // namespace

void add_backup_jobs(CommandLine& line, arguments::Command group) {
  const auto options = std::make_shared<BackupJobOptions>();
  const auto add_common = [&options](arguments::Command command) {
    command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
    command.add_option("--keep", options->keep, "how many to keep of hourly, daily, weekly, monthly and yearly")
        .type_name("PERIOD=COUNT,...")
        .required();
  };
  arguments::Command sanoid = line.add(
      "sanoid",
      {.what = "take hourly snapshots of a ZFS pool, and copy them to another machine",
       .example = "hapair job sanoid pool-a --keep hourly=36,daily=30 --copy-to backup@192.0.2.9:tank/pool-a",
       .endings = apply_endings(),
       .json = false,
       .notes = "Install the package sanoid on both nodes first. Repeat the command to change a setting."},
      [&line, options] { return set_backup_job(line.common(), *options, edit_sanoid); }, group);
  add_common(sanoid);
  sanoid.add_option("--copy-to", options->copy_to, "a new dataset on another machine, which syncoid reaches by ssh")
      .type_name("[USER@]HOST:DATASET");
  add_change_options(sanoid, options->apply);

  arguments::Command restic = line.add(
      "restic",
      {.what = "save a snapshot of an LVM pool with restic, every day",
       .example = "hapair job restic pool-a --keep daily=30 --repository sftp:backup@192.0.2.9:restic "
                  "--password-file /etc/hapair/restic.password",
       .endings = apply_endings(),
       .json = false,
       .notes = "Install the package restic on both nodes first. Repeat the command to change a setting."},
      [&line, options] { return set_backup_job(line.common(), *options, edit_restic); }, group);
  add_common(restic);
  restic.add_option("--repository", options->repository, "as restic names it; it is created if it does not exist")
      .type_name("REPOSITORY")
      .required();
  restic.add_option("--password-file", options->password_file, "a file below /etc with the repository's password")
      .type_name("FILE")
      .required();
  restic.add_option("--environment-file", options->environment_file, "a file below /etc with lines of NAME=VALUE")
      .type_name("FILE");
  restic.add_option("--schedule", options->schedule, "as systemd's OnCalendar, such as 02:30 (default: daily)")
      .type_name("TIME");
  add_change_options(restic, options->apply);
}

}  // namespace hapair::cli
