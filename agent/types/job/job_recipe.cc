#include "agent/types/job/job_recipe.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "agent/base/os/file_trust.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/job/job_record.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using agent::Lines;
using agent::PoolConfig;
using agent::ResourceConfig;

// Empty for a job of the administrator's own.
std::string recipe_of(const PoolConfig& pool, const ResourceConfig& job) {
  for (const char* recipe : {"sanoid", "syncoid", "restic"}) {
    if (job.parameter("timer") == recipe_timer(recipe, pool.name.view())) return recipe;
  }
  return {};
}

Lines zfs_pools_of(const PoolConfig& pool) {
  Lines names;
  for (const ResourceConfig& resource : pool.resources) {
    if (resource.is("ZFS")) names.push_back(resource.parameter("pool"));
  }
  return names;
}

// A snapshot has the UUID and the label of its volume, so only a volume that is named by its path counts.
Lines lvm_mounts_of(const PoolConfig& pool) {
  Lines folders;
  for (const ResourceConfig& mount : pool.resources) {
    const std::string_view parameter = agent::type_of(mount).traits.mount_parameter;
    const auto has_volume = [device = mount.parameter("device")](const ResourceConfig& group) {
      std::string doubled;
      for (const char c : group.parameter("vgname")) doubled += c == '-' ? "--" : std::string(1, c);
      return group.is("LVM-activate") && (device.starts_with("/dev/" + group.parameter("vgname") + "/") ||
                                          device.starts_with("/dev/mapper/" + doubled + "-"));
    };
    if (!parameter.empty() && std::ranges::any_of(pool.resources, has_volume))
      folders.push_back(mount.parameter(parameter));
  }
  return folders;
}

std::string keep_problem(const std::string& keep, bool needs_hourly) {
  constexpr std::array<std::string_view, 5> kPeriods{"hourly", "daily", "weekly", "monthly", "yearly"};
  constexpr int kLargestCount = 9999;
  std::set<std::string> named;
  for (const std::string& item : parts_of(keep, ',')) {
    const std::string period = item.substr(0, item.find('='));
    const std::string count = item.substr(std::min(item.size(), period.size() + 1));
    const int number = count.starts_with('0') ? 0 : parse_number<int>(count).value_or(0);
    if (std::ranges::count(kPeriods, period) == 0 || number < 1 || number > kLargestCount ||
        !named.insert(period).second) {
      named.clear();
      break;
    }
  }
  if (named.empty() || keep.size() != joined(parts_of(keep, ','), ",").size())
    return not_allowed(keep,
                       "counts from 1 to 9999 for hourly, daily, weekly, monthly or yearly, such as "
                       "hourly=36,daily=30");
  return needs_hourly && !named.contains("hourly") ? "the snapshots are taken hourly; add a count such as hourly=36"
                                                   : "";
}

// syncoid passes these names through two shells.
bool is_copy_target(const std::string& text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string::npos) return false;
  const Lines account = parts_of(text.substr(0, colon), '@');
  const Lines dataset = parts_of(text.substr(colon + 1), '/');
  const auto is_name = [](const std::string& name) { return letters_and(name, "._-") && !name.starts_with('-'); };
  return !account.empty() && account.size() <= 2 && dataset.size() >= 2 && std::ranges::all_of(account, is_name) &&
         std::ranges::all_of(dataset, is_name) && text == joined(account, "@") + ":" + joined(dataset, "/");
}

// `hapair apply` copies only files below /etc to the partner.
std::string secret_file_problem(const std::string& path, bool on_node) {
  if (!path.starts_with("/etc/") || !letters_and(path, "/._-") || path.contains("/../"))
    return not_allowed(path, "a file below /etc, such as /etc/hapair/restic.password");
  struct stat info{};
  if (!on_node) return {};
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_size == 0)
    return path + " is missing or empty; create it";
  if (const auto trusted = agent::check_trusted(path); !trusted) return trusted.error();
  if (info.st_uid == 0 && (info.st_mode & (S_IRWXG | S_IRWXO)) == 0) return {};
  return fmt::format("accounts other than root can use {0}; run: chown root {0} && chmod 600 {0}", path);
}

// A run that left one out would still count as a success. Bind mounts and tmpfs have nothing of their own to save.
void check_saved_mounts(Review& review) {
  const Lines saved = lvm_mounts_of(*review.pool);
  if (saved.empty())
    return review.problem("",
                          "restic saves LVM snapshots, but this pool has no file system on a volume /dev/GROUP/VOLUME");
  for (const ResourceConfig& mount : review.pool->resources) {
    const agent::ResourceType& type = agent::type_of(mount);
    const std::string folder = mount.parameter(type.traits.mount_parameter);
    if (!folder.empty() && !type.mount_source(mount) && std::ranges::count(saved, folder) == 0)
      review.problem("", "restic would not save " + folder + "; name its device as a volume /dev/GROUP/VOLUME");
  }
}

void check_restic(const ResourceConfig& job, Review& review) {
  check_saved_mounts(review);
  const std::string repository = job.parameter("repository");
  // The job that ends first would always find the other's lock, and so never remove its old backups.
  const std::string& first = review.first_user("repository " + repository, review.pool->name.text());
  if (first != review.pool->name.view()) review.problem("repository", first + " uses it too; give each pool its own");
  const bool has_password = repository.contains("://") && repository.contains('@') &&
                            repository.find(':', repository.find("://") + 1) < repository.rfind('@');
  if (has_password) {
    review.problem("repository", "every account could read this password; put it into the environment file");
  } else if (repository.find_first_of("\n\r") != std::string::npos ||
             (!repository.starts_with('/') && !repository.contains(':'))) {
    review.problem("repository", not_allowed(repository, "a repository such as sftp:backup@192.0.2.9:/srv/restic"));
  }
  review.problem("password_file", secret_file_problem(job.parameter("password_file"), review.on_node()));
  if (const std::string file = job.parameter("environment_file"); !file.empty())
    review.problem("environment_file", secret_file_problem(file, review.on_node()));
}

void check_syncoid(const ResourceConfig& job, Review& review) {
  const std::string target = job.parameter("copy_to");
  if (zfs_pools_of(*review.pool).size() > 1) review.problem("", "syncoid can copy a pool with only one ZFS pool");
  const auto takes_snapshots = [&](const ResourceConfig& each) { return recipe_of(*review.pool, each) == "sanoid"; };
  if (std::ranges::none_of(review.pool->resources, takes_snapshots))
    review.problem("",
                   fmt::format("without sanoid's job, nothing new would be copied; first run: hapair job remove {} {}",
                               review.pool->name.view(), job.parameter("timer")));
  if (!is_copy_target(target))
    return review.problem("copy_to", not_allowed(target, "[USER@]HOST:DATASET, such as backup@192.0.2.9:tank/pool-a"));
  const std::string& first = review.first_user("copy " + target.substr(target.find('@') + 1), review.pool->name.text());
  if (first != review.pool->name.view())
    review.problem("copy_to", first + " is copied there too; name another dataset");
}

// NAME=VALUE for each variable that the recipe's script reads.
Lines recipe_environment(const PoolConfig& pool, const ResourceConfig& job, const std::string& recipe) {
  if (recipe == "restic")
    return {"HAPAIR_MOUNTS=" + joined(lvm_mounts_of(pool), "\n"), "HAPAIR_KEEP=" + job.parameter("keep"),
            "HAPAIR_PERMIT=" + job::JobFiles(job::instance_of(pool.name.text(), job.name)).permit,
            "RESTIC_REPOSITORY=" + job.parameter("repository"),
            "RESTIC_PASSWORD_FILE=" + job.parameter("password_file")};
  return {"HAPAIR_ZFS_POOLS=" + joined(zfs_pools_of(pool), "\n"),
          recipe == "sanoid" ? "HAPAIR_KEEP=" + job.parameter("keep") : "HAPAIR_COPY_TO=" + job.parameter("copy_to")};
}

std::string quoted_for_unit(const std::string& text) {
  std::string quoted;
  for (const char c : text) {
    const bool is_plain = static_cast<unsigned char>(c) >= ' ' && c != '"' && c != '\\';
    quoted += c == '%' ? "%%" : is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", c);
  }
  return '"' + quoted + '"';
}

}  // namespace

std::string recipe_timer(std::string_view recipe, std::string_view pool) {
  return fmt::format("hapair-{}@{}.timer", recipe, pool);
}

void check_recipe(const ResourceConfig& job, Review& review) {
  const std::string recipe = recipe_of(*review.pool, job);
  if (recipe.empty()) return;
  if (recipe != "restic" && zfs_pools_of(*review.pool).empty())
    return review.problem("", recipe + " needs a pool on ZFS; for one on LVM, see hapair job restic --help");
  if (recipe != "syncoid") review.problem("keep", keep_problem(job.parameter("keep"), recipe == "sanoid"));
  if (recipe == "syncoid") check_syncoid(job, review);
  if (recipe == "restic") check_restic(job, review);
  if (review.on_node() && agent::program_named(recipe).empty())
    review.problem("",
                   fmt::format("{} is missing; run: apt install {}", recipe, recipe == "restic" ? recipe : "sanoid"));
}

bool could_show_snapshots(const ResourceConfig& resource) {
  return resource.is("smb-server") && resource.parameter("previous_versions").empty();
}

Lines recipe_settings(const PoolConfig& pool, const ResourceConfig& job) {
  const std::string recipe = recipe_of(pool, job);
  if (recipe.empty()) return {};
  Lines lines;
  for (const std::string& variable : recipe_environment(pool, job, recipe))
    lines.push_back("Environment=" + quoted_for_unit(variable));
  if (const std::string file = job.parameter("environment_file"); letters_and(file, "/._-"))
    lines.push_back("EnvironmentFile=" + file);
  return lines;
}

// systemd runs the script, so that it has the job's environment, and not the administrator's ssh agent.
Checked try_destination(const PoolConfig& pool, const ResourceConfig& job, bool create) {
  const std::string recipe = recipe_of(pool, job);
  if (recipe != "syncoid" && recipe != "restic") return {};
  constexpr std::chrono::seconds kLimit{300};
  constexpr int kTimedOut = 124;  // from timeout(1)
  Lines words{"systemd-run", "--quiet", "--pipe", "--wait", "--collect", "--setenv=HOME=/root"};
  for (const std::string& variable : recipe_environment(pool, job, recipe)) words.push_back("--setenv=" + variable);
  if (const std::string file = job.parameter("environment_file"); !file.empty())
    words.push_back("--property=EnvironmentFile=" + file);
  words.insert(words.end(), {"timeout", std::to_string(kLimit.count()), "hapair-" + recipe,
                             create && recipe == "restic" ? "create" : "check", pool.name.text()});
  const agent::ProcessResult result = agent::run_tool(words, kLimit + std::chrono::minutes(2));
  if (result.succeeded()) return {};
  const std::string destination = job.parameter(recipe == "restic" ? "repository" : "copy_to");
  if (result.code == kTimedOut)
    return std::unexpected(
        fmt::format("{} has not finished its test of {} within {} s", recipe, destination, kLimit.count()));
  const Lines said = parts_of(result.err.substr(0, result.err.find_last_not_of(". \r\n") + 1), '\n');
  return std::unexpected(fmt::format("{} cannot use {}: {}", recipe, destination,
                                     said.empty() ? "no answer" : agent::printable_line(joined(said, " "))));
}

void plan_recipe_end(const std::string& service, Steps& steps) {
  constexpr std::string_view kStart = "hapair-restic@";
  if (!service.starts_with(kStart) || !service.ends_with(".service")) return;
  const std::string pool = service.substr(kStart.size(), service.rfind('.') - kStart.size());
  steps.push_back({"end the backup of " + pool, {"systemctl", "stop", "--", service}});
  steps.push_back({"remove the snapshot of its last run", {"hapair-restic", "clean", pool}});
}

}  // namespace hapair::cli
