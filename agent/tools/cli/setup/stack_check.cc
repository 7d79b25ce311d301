#include "agent/tools/cli/setup/stack_check.h"

#include <fmt/core.h>
#include <fnmatch.h>

#include <charconv>
#include <map>
#include <set>
#include <sstream>

#include "agent/base/os/run_to_end.h"
#include "agent/health/readiness/needs.h"
#include "agent/tools/cli/setup/preparation.h"

namespace hapair::cli {
namespace {

// For each agent, the parameter whose value must differ between pools.
const std::map<std::string_view, const char*> kPoolWideNames{
    {"iSCSITarget", "iqn"}, {"nvmet-subsystem", "nqn"}, {"nvmet-port", "port_id"}};

bool has_form(const std::string& text, const char* pattern) { return ::fnmatch(pattern, text.c_str(), 0) == 0; }

class StackChecker {
 public:
  explicit StackChecker(const agent::AgentConfig& config) : config_(config) {}

  void check(const agent::PoolConfig& pool, const agent::ResourceConfig& resource, std::string key) {
    key_ = std::move(key);
    if (resource.provider != "heartbeat" && resource.provider != "hapair") return;
    check_single_pool(pool, resource);
    if (resource.agent == "iSCSITarget") check_iqn(resource);
    if (resource.agent == "nvmet-subsystem") check_nqn(resource.parameter("nqn"));
    if (resource.agent == "exportfs") check_fsids(resource);
  }

  CheckFindings take() { return std::move(found_); }

 private:
  [[nodiscard]] std::string about(const std::string& parameter, const std::string& text) const {
    return config_.source.remark(key_ + "parameters." + parameter, text);
  }

  void check_single_pool(const agent::PoolConfig& pool, const agent::ResourceConfig& resource) {
    const auto named = kPoolWideNames.find(resource.agent);
    if (named == kPoolWideNames.end()) return;
    const PoolName& first =
        users_.try_emplace({resource.agent, resource.parameter(named->second)}, pool.name).first->second;
    if (first != pool.name)
      found_.problems.push_back(about(
          named->second, fmt::format("{} uses this too, so moving one pool would disturb the other; give each its own",
                                     first.view())));
  }

  // Applies LIO's naming rule, from rtslib. Without `implementation`, the agent prefers tgt, which accepts any name.
  void check_iqn(const agent::ResourceConfig& resource) {
    const std::string implementation = resource.parameter("implementation");
    const std::string iqn = resource.parameter("iqn");
    const bool lio = implementation.empty() ? agent::program_named("tgtadm").empty() : implementation == "lio-t";
    const bool valid = has_form(iqn, "iqn.[0-9][0-9][0-9][0-9]-[01][0-9].*.*") && iqn.find_first_of(" _") == iqn.npos;
    if (lio && !valid && !iqn.empty() && !iqn.starts_with("eui.") && !iqn.starts_with("naa."))
      found_.problems.push_back(about("iqn",
                                      "LIO rejects this name; use a reversed domain with a dot, and no spaces or "
                                      "underscores, such as iqn.2026-01.org.example:pool-a"));
  }

  // The NQN becomes a folder name in configfs. Linux accepts non-standard NQNs, but some NVMe hosts do not.
  void check_nqn(const std::string& nqn) {
    constexpr std::size_t kLongestNqn = 223;
    if (nqn.size() > kLongestNqn || nqn.find_first_of("/ ") != nqn.npos) {
      found_.problems.push_back(about("nqn", "an NQN has at most 223 bytes, and no slash or space"));
    } else if (!nqn.empty() && !has_form(nqn, "nqn.[0-9][0-9][0-9][0-9]-[01][0-9].?*")) {
      found_.warnings.push_back(
          about("nqn", "some hosts reject this name; use the form nqn.2026-01.org.example:pool-a"));
    }
  }

  // Each fsid must be unique across pools, because one node may serve them all. For several directories, the exportfs
  // agent counts upward from the given fsid.
  void check_fsids(const agent::ResourceConfig& resource) {
    const std::string given = resource.parameter("fsid") == "root" ? "0" : resource.parameter("fsid");
    std::uint64_t number = 0;
    const char* end = given.data() + given.size();
    const bool numbered = std::from_chars(given.data(), end, number).ptr == end;
    std::istringstream directories(resource.parameter("directory"));
    for (std::string directory; !given.empty() && directories >> directory; ++number) {
      const auto& [fsid, first] = *exports_.try_emplace(numbered ? std::to_string(number) : given, directory).first;
      if (first != directory)
        found_.problems.push_back(
            about("fsid",
                  fmt::format(
                      "{} and {} both have fsid {}, so clients could reach the wrong one; give each directory its own",
                      first, directory, fsid)));
    }
  }

  const agent::AgentConfig& config_;
  CheckFindings found_;
  std::string key_;                                                // the configuration key of the current resource
  std::map<std::string, std::string> exports_;                     // by fsid: the first directory
  std::map<std::pair<std::string, std::string>, PoolName> users_;  // by agent and name: the first pool
};

}  // namespace

CheckFindings check_stacks(const agent::AgentConfig& config) {
  StackChecker checker(config);
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    for (std::size_t r = 0; r < config.pools[p].resources.size(); ++r)
      checker.check(config.pools[p], config.pools[p].resources[r], fmt::format("pools[{}].resources[{}].", p, r));
  }
  CheckFindings found = checker.take();
  for (const PreparationStep& step : pending_preparation(config)) {
    if (step.urgent) found.warnings.push_back("run hapair prepare, to " + step.what);
  }
  return found;
}

std::set<std::string> missing_packages(const agent::AgentConfig& config) {
  std::set<std::string> packages;
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::Need& need : agent::needs_of(pool)) {
      if (need.kind == agent::Need::Kind::program && agent::program_named(need.name).empty())
        packages.insert(need.detail);
    }
  }
  return packages;
}

}  // namespace hapair::cli
