#include "agent/types/setup/preparation.h"

#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <filesystem>
#include "agent/base/os/run_to_end.h"
#include "agent/types/needs.h"
#include "agent/types/resource_type.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kLargestSettingsBytes = std::size_t{16} << 20U;

std::expected<void, std::string> run_preparation(const PreparationStep& step) {
  if (step.command.empty()) {
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(step.file).parent_path(), ignored);
    struct stat old{};
    const bool exists = ::stat(step.file.c_str(), &old) == 0;
    auto done =
        replace_file(step.file, step.content, Durability::on_disk, exists ? step.mode & old.st_mode : step.mode);
    if (done && exists && ::chown(step.file.c_str(), old.st_uid, old.st_gid) != 0)
      return std::unexpected(errno_text(step.file));
    return done;
  }
  if (agent::program_named(step.command.front()).empty())
    return std::unexpected(step.command.front() + " is not installed");
  const agent::ProcessResult result = agent::run_tool(step.command, std::chrono::minutes(2));
  if (result.succeeded()) return {};
  return std::unexpected(agent::objection_of(result, step.command.front()));
}

// Without those that the kernel lacks or has built in.
std::set<std::string> early_modules(const agent::PoolList& pools) {
  std::set<std::string> modules;
  for (const agent::PoolConfig& pool : pools) {
    for (const agent::ResourceConfig& resource : pool.resources) {
      for (std::string& module : agent::type_of(resource).early_modules(resource)) modules.insert(std::move(module));
    }
  }
  utsname system{};
  ::uname(&system);
  const std::string known =
      modules.empty() ? "" : settings_in(std::string("/lib/modules/") + system.release + "/modules.dep");
  std::erase_if(modules, [&known](const std::string& module) { return !known.contains("/" + module + ".ko"); });
  return modules;
}

}  // namespace

std::set<std::string> missing_packages(const agent::PoolList& pools) {
  std::set<std::string> packages;
  for (const agent::PoolConfig& pool : pools) {
    for (const agent::Need& need : agent::needs_of(pool)) {
      if (need.kind == agent::Need::Kind::program && agent::program_named(need.name).empty())
        packages.insert(need.detail);
    }
  }
  return packages;
}

Steps module_steps(const agent::PoolList& pools) {
  std::set<std::string> modules;
  for (const agent::PoolConfig& pool : pools) {
    for (const agent::Need& need : agent::needs_of(pool)) {
      if (need.kind == agent::Need::Kind::module) modules.insert(need.name);
    }
  }
  Steps steps;
  std::string list(kWrittenByPrepare);
  for (const std::string& module : modules) {
    list += module + "\n";
    if (::access(("/sys/module/" + module).c_str(), F_OK) == 0) continue;
    steps.push_back({.what = "load the kernel module " + module,
                     .command = {"modprobe", module},
                     .remedy = "use a kernel that has this module, such as Debian's",
                     .urgent = true});
  }
  for (const std::string& module : early_modules(pools)) list += modules.contains(module) ? "" : module + "\n";
  if (list != kWrittenByPrepare) plan_file("load the modules at boot", "/etc/modules-load.d/hapair.conf", list, steps);
  return steps;
}

bool plan_file(const std::string& what, const std::string& file, const std::string& content, Steps& steps) {
  if (settings_in(file) == content) return false;
  steps.push_back({.what = what + " (" + file + ")", .file = file, .content = content});
  return true;
}

std::string settings_in(const std::string& file) { return read_file(file, kLargestSettingsBytes).value_or(""); }

std::optional<std::string> answer_of(std::vector<std::string> command) {
  agent::ProcessResult result = agent::run_tool(std::move(command), std::chrono::seconds(30));
  if (!result.succeeded()) return std::nullopt;
  std::erase_if(result.out, [](char c) { return c == ' ' || c == '\n'; });
  return result.out;
}

std::set<std::string> values_in(const agent::PoolList& pools, std::string_view parameter,
                                const std::function<bool(const agent::ResourceConfig&)>& matches) {
  std::set<std::string> values;
  for (const agent::PoolConfig& pool : pools) {
    for (const agent::ResourceConfig& resource : pool.resources) {
      if (matches(resource)) values.insert(resource.parameter(parameter));
    }
  }
  return values;
}

std::expected<void, std::string> carry_out(const PreparationStep& step) {
  const auto done = run_preparation(step);
  if (done) return {};
  return std::unexpected("cannot " + step.what + ": " + done.error() + (step.remedy.empty() ? "" : "; " + step.remedy));
}

}  // namespace hapair::cli
