#include "agent/health/node_findings.h"

#include <fmt/core.h>
#include <algorithm>
#include <ranges>
#include "agent/config/policy_config.h"
#include "agent/core/model/transitions.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/health/file_watch.h"
#include "agent/health/takeover_checks.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

using control::v1::HealthFinding;
using control::v1::NodeReport;
using control::v1::PoolStatus;
using control::v1::ResourceStatus;
using control::v1::StatusReply;

constexpr std::size_t kMostOfOneKind = 10;

struct FaultDetails {
  std::string fence{};
  std::string file{};
  bool key_replaced = false;
  std::string refused_reload{};
  bool needs_restart = false;
  bool reloading = false;
  std::vector<std::string> conflicts{};
  std::vector<std::string> caches{};
};

void check_faults(const StatusReply& status, const std::string& node, unsigned faults, FaultDetails details,
                  Findings& findings) {
  const auto has = [faults](unsigned fault) { return (faults & fault) != 0; };
  if (has(NodeFaults::kFenceDevice))
    findings.warn(Effect::none,
                  {"fencing", node, with_detail("a fence device of " + node + " needs attention", details.fence),
                   repair_fence_device(status, node)});
  if (has(NodeFaults::kStateDiskFull))
    findings.warn(Effect::none, {"state-disk", node, "the state disk of " + node + " is full",
                                 "free some space in state_dir on " + node});
  if (has(NodeFaults::kWatchdog))
    findings.warn(Effect::none, {"leases", node, "the watchdog of " + node + " is not armed",
                                 run_on(node, "hapair status --verbose")});
  if (has(NodeFaults::kKeyRotation))
    findings.warn(Effect::none,
                  {"key", node, "a key rotation is unfinished on " + node, run_on(node, "hapair key rotate")});
  if (has(NodeFaults::kFileInvalid) && details.key_replaced)
    findings.warn(Effect::none, {"configuration", node, "on " + node + ", " + details.file,
                                 run_on(node, "hapair restart", "make sure that both nodes have this key")});
  if (has(NodeFaults::kFileInvalid) && !details.key_replaced)
    findings.warn(
        Effect::none,
        {"configuration", node,
         with_detail(node + " would not rejoin after a reboot, because its configuration or key file is invalid",
                     details.file),
         run_on(node, "hapair check", "correct the file")});
  if (has(NodeFaults::kFileNotLoaded) && details.reloading)
    findings.warn(Effect::none, {"configuration", node, "a reload is in progress on " + node,
                                 "wait until no pool is starting, stopping or being taken over"});
  if (has(NodeFaults::kFileNotLoaded) && !details.reloading)
    findings.warn(
        Effect::none,
        {"configuration", node,
         with_detail("the configuration file on " + node + " differs from the active one", details.refused_reload),
         details.needs_restart ? run_on(node, "hapair restart")
                               : run_on(node, "hapair reload", details.refused_reload.empty() ? "" : "correct that")});
  if (has(NodeFaults::kUnchecked))
    findings.warn(Effect::endangers, {"readiness", node, node + " " + kStillChecking, "wait a moment"});
  if (has(NodeFaults::kConflict) && details.conflicts.empty())
    details.conflicts.push_back(node + " reports a disk, mount point or address with two users");
  for (const std::string& conflict : details.conflicts | std::views::take(kMostOfOneKind))
    findings.alarm(Effect::blocks, {"conflict", "", conflict, run_on(node, "hapair check")});
  if (has(NodeFaults::kVolatileCache) && details.caches.empty())
    details.caches.push_back("a pool on " + node + " can lose acknowledged writes");
  for (const std::string& cache : details.caches | std::views::take(kMostOfOneKind))
    findings.warn(Effect::none, {"write-cache", node, cache, run_on(node, "hapair check")});
}

std::string cleanup_command(const PoolStatus& pool, const ResourceStatus* resource = nullptr) {
  const std::string cause = failure_cause(pool);
  for (const ResourceStatus& each : pool.resources()) {
    if (resource == nullptr && cause.starts_with(each.name() + ":")) resource = &each;
  }
  if (resource == nullptr && !pool.resources().empty()) resource = &pool.resources(0);
  return "hapair resource cleanup " + pool.name() + "/" + (resource == nullptr ? "" : resource->name());
}

// One node's problems with one pool.
class PoolFindings {
 public:
  PoolFindings(const StatusReply& status, const PoolStatus& pool, bool own, Findings& findings)
      : pool_(pool),
        node_(own ? status.node() : status.partner()),
        serves_((own ? pool.state() : pool.partner_state()) == PoolState::serving),
        under_pacemaker_(status.arbiter() == ArbiterKind::pacemaker),
        findings_(findings) {}

  void unready(const std::string& why, std::string next_step) {
    if (serves_ || pool_.stopped()) {
      findings_.warn(Effect::none,
                     {"pool", node_, fmt::format("{} could not start {} again: {}", node_, pool_.name(), why),
                      std::move(next_step), pool_.name()});
    } else {
      findings_.alarm(Effect::blocks, {"pool", node_, fmt::format("{} cannot serve {}: {}", node_, pool_.name(), why),
                                       std::move(next_step), pool_.name()});
    }
  }

  // It is tried again after a pause, so a takeover may work.
  void failed(const std::string& why) {
    if (pool_.stopped()) return;
    findings_.alarm(Effect::endangers,
                    {"pool", node_, fmt::format("{} may be unable to serve {}: {}", node_, pool_.name(), why),
                     retry("repair the cause (see hapair why on " + node_ + ")"), pool_.name()});
  }

  void unreachable(const std::string& why) {
    if (pool_.stopped()) return;
    findings_.alarm(Effect::endangers,
                    {"pool", node_, fmt::format("clients may not reach {} on {}: {}", pool_.name(), node_, why),
                     "repair the client network of " + node_, pool_.name()});
  }

  // This is only a warning for a stopped pool, because operators stop a pool to work on its storage.
  void in_use(const std::string& holder) {
    Finding finding{"stray", node_,
                    with_detail(fmt::format("{} is in use on {} without hapair", pool_.name(), node_), holder),
                    "end that use on " + node_, pool_.name()};
    pool_.stopped() ? findings_.warn(Effect::none, std::move(finding))
                    : findings_.alarm(Effect::blocks, std::move(finding));
  }

  [[nodiscard]] std::string retry(const std::string& before, const ResourceStatus* resource = nullptr) const {
    return under_pacemaker_ ? run_on("", "crm_resource --cleanup", before)
                            : run_on("", cleanup_command(pool_, resource), before);
  }

 private:
  const PoolStatus& pool_;
  std::string node_;
  bool serves_;
  bool under_pacemaker_;
  Findings& findings_;
};

std::string remedy_of(const ReadinessGap& gap, const std::string& node) {
  return gap.command.empty() ? "on " + node + ", " + gap.remedy : run_on(node, gap.command, gap.remedy);
}

void check_own_pool(const StatusReply& status, const PoolStatus& pool, const std::vector<ReadinessGap>& gaps,
                    Findings& details, Findings& extras) {
  const std::string& node = status.node();
  PoolFindings found(status, pool, true, details);
  for (const ReadinessGap& gap : gaps | std::views::take(kMostOfOneKind)) {
    if (gap.blocks) {
      found.unready(gap.text, remedy_of(gap, node));
    } else {
      extras.warn(Effect::endangers, {"readiness", node, fmt::format("{} on {}: {}", pool.name(), node, gap.text),
                                      remedy_of(gap, node), pool.name()});
    }
  }
  const bool cause_is_reported =
      status.state_disk() == "unwritable" || std::ranges::any_of(gaps, &ReadinessGap::blocks);
  const auto unusable = std::ranges::find_if(pool.resources(), &ResourceStatus::unusable);
  if (unusable != pool.resources().end()) {
    found.unready(fmt::format("{} cannot run there: {}", unusable->name(), unusable->last_reason()),
                  found.retry("install or correct it on " + node, &*unusable));
  } else if (pool.failed_here() && !cause_is_reported) {
    found.failed(with_detail("it failed there recently", failure_cause(pool)));
  }
  if (pool.giveback_limit_reached()) {
    extras.warn(
        Effect::none,
        {"giveback", node, fmt::format("{} stays on {}: giveback.limit is used up", pool.name(), node),
         run_on(node, "hapair giveback " + pool.name(), "repair what fails on " + status.partner()), pool.name()});
  }
  if (!pool.network_problem().empty()) found.unreachable(pool.network_problem());
  if (!pool.storage_holder().empty() && pool.state() != PoolState::failed && pool.state() != PoolState::stopping)
    found.in_use(pool.storage_holder());
}

// Reserved disks give no warning, because the readiness checks report them.
bool is_degraded(const ResourceStatus& resource) {
  return resource.state() == ResourceState::running && !resource.warning().empty();
}

void check_own_resources(const StatusReply& status, const PoolStatus& pool, Findings& details, Findings& extras) {
  const std::string& node = status.node();
  const auto first = [&pool](const auto& matches) {
    const auto found = std::ranges::find_if(pool.resources(), matches);
    return found == pool.resources().end() ? nullptr : &*found;
  };
  for (const auto& resource :
       pool.resources() | std::views::filter(&ResourceStatus::stray) | std::views::take(kMostOfOneKind))
    details.alarm(Effect::endangers,
                  {"stray", node, fmt::format("{}/{} runs on {} without hapair", pool.name(), resource.name(), node),
                   "stop it on " + node});
  const ResourceStatus* unprobed = first([](const ResourceStatus& each) {
    return !each.unusable() &&
           (each.last_result() == ActionOutcome::failed || each.last_result() == ActionOutcome::timed_out);
  });
  if (unprobed != nullptr && pool.state() == PoolState::elsewhere) {
    extras.warn(Effect::endangers,
                {"probe", node,
                 fmt::format("the probe of {}/{} fails on {}: {}", pool.name(), unprobed->name(), node,
                             unprobed->last_reason()),
                 PoolFindings(status, pool, true, extras).retry("repair the cause", unprobed), pool.name()});
  }
  if (pool.state() != PoolState::serving) return;
  for (const auto& resource : pool.resources() | std::views::filter(is_degraded) | std::views::take(kMostOfOneKind)) {
    extras.warn(Effect::none, {"resource", node,
                               fmt::format("{}/{} on {}: {}", pool.name(), resource.name(), node, resource.warning()),
                               "repair that; the next monitor clears this warning", pool.name()});
  }
  if (const ResourceStatus* slow = first([](const ResourceStatus& each) {
        return each.state() == ResourceState::running && each.last_result() == ActionOutcome::timed_out &&
               !each.unmonitored();
      })) {
    extras.warn(Effect::none, {kSlowMonitorCheck, node,
                               fmt::format("the monitor of {}/{} on {} gets no answer: {}", pool.name(), slow->name(),
                                           node, slow->last_reason()),
                               "wait for the next monitor; if this lasts, check the pool's disks", pool.name()});
  }
  const auto is_down = [](const ResourceStatus& each) { return each.state() != ResourceState::running; };
  const ResourceStatus* failed = first([&](const ResourceStatus& each) {
    return is_down(each) && (each.restarts() > 0 || each.state() == ResourceState::failed);
  });
  const ResourceStatus* down = failed != nullptr ? failed : first(is_down);
  if (down == nullptr) return;
  Finding finding{"recovery", node,
                  fmt::format("{} is recovering on {}: {} {}", pool.name(), node, down->name(),
                              failed != nullptr ? "failed, and is being restarted" : "is " + down->state()),
                  run_on(node, "hapair why", "wait for the restart; if this lasts"), pool.name()};
  failed != nullptr ? extras.alarm(Effect::none, std::move(finding)) : extras.warn(Effect::none, std::move(finding));
}

void check_own_network(const StatusReply& status, const LocalFacts& facts, Findings& extras) {
  for (const auto& [pool, address, other_host] : facts.taken_addresses) {
    extras.alarm(Effect::none,
                 {"address", status.node(),
                  fmt::format("the address {} of {} is also used by the host {}", address, pool, other_host),
                  "remove the address from that host; hapair then announces it again", pool});
  }
  const auto rails = std::ranges::count(facts.lossy_links, true, &LocalFacts::LossyLink::is_rail);
  for (const auto& [title, problem, remedy, is_rail] : facts.lossy_links) {
    Finding finding{"frames", "", fmt::format("{} {}", title, problem), remedy};
    const bool no_good_rail = is_rail && rails >= status.ccm().rails_size();
    no_good_rail ? extras.alarm(Effect::endangers, std::move(finding)) : extras.warn(Effect::none, std::move(finding));
  }
  const std::string& node = status.node();
  for (const std::string& trouble : status.mailbox_troubles())
    extras.warn(Effect::none, {"leases", node, trouble, run_on(node, "hapair mailbox check")});
  for (const std::string& trouble : status.quorum_troubles())
    extras.warn(Effect::endangers, {"leases", node, trouble, run_on(node, "corosync-quorumtool")});
}

Findings partner_flags(const StatusReply& status, const PartnerView& view) {
  Findings findings;
  const std::string& node = status.partner();
  const std::string details = run_on(node, "hapair health");
  check_faults(status, node, view.faults, {}, findings);
  if ((view.faults & NodeFaults::kStrayResource) != 0)
    findings.alarm(Effect::endangers, {"stray", node, node + " runs a resource without hapair", details});
  for (int i = 0; i < status.pools_size(); ++i) {
    const PartnerPool& theirs = view.pools.at(static_cast<std::size_t>(i));
    PoolFindings found(status, status.pools(i), false, findings);
    if (view.extended && !theirs.digest) found.unready("it is not configured there", apply_right_file());
    if (theirs.unready) found.unready("a disk or program is missing", details);
    if (theirs.failed_there) found.failed("it failed or cannot run there, or the state disk is unwritable");
    if (theirs.network.value_or(NetworkFaults{}) != NetworkFaults{}) found.unreachable("the client network is down");
    if (status.pools(i).in_use_on_partner()) found.in_use("");
  }
  return findings;
}

// An unwritable state disk is published as a failure of every pool.
bool explains(const HealthFinding& detail, const HealthFinding& flag) {
  return (detail.check() == flag.check() && detail.pool() == flag.pool()) ||
         (flag.check() == "pool" && detail.check() == "state-disk" && detail.effect() == Effect::blocks);
}

void check_partner_node(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const auto add_all = [&findings](const auto& list, const auto& matches) {
    for (const HealthFinding& each : list | std::views::filter(matches)) findings.add(each);
    return std::ranges::any_of(list, matches);
  };
  const Findings flags = partner_flags(status, *facts.partner);
  for (const HealthFinding& flag : flags.all()) {
    if (!add_all(facts.partner_report.details(), [&flag](const HealthFinding& each) { return explains(each, flag); }))
      findings.add(flag);
  }
  for (const HealthLevel level : {HealthLevel::critical, HealthLevel::warning}) {
    const bool critical = level == HealthLevel::critical;
    if ((facts.partner->faults & (critical ? NodeFaults::kOtherCritical : NodeFaults::kOtherWarning)) == 0 ||
        add_all(facts.partner_report.extras(), [level](const HealthFinding& each) { return each.level() == level; }))
      continue;
    Finding finding{"partner", status.partner(),
                    status.partner() + (critical ? " reports a problem" : " reports a warning"),
                    run_on(status.partner(), "hapair health")};
    // Without its report, the effect is unknown.
    critical ? findings.alarm(Effect::endangers, std::move(finding))
             : findings.warn(Effect::endangers, std::move(finding));
  }
}

}  // namespace

NodeReport own_report(const StatusReply& status, const LocalFacts& facts) {
  Findings details;
  Findings extras;
  const std::string& node = status.node();
  const std::string& refused = status.configuration().refused();
  if (status.configuration().partly_applied() && !refused.empty())
    extras.warn(Effect::none, {"configuration", node, "the last reload on " + node + " failed; " + refused,
                               run_on(node, "hapair reload", "repair the cause")});
  FaultDetails faults{.file = facts.file_problem,
                      .key_replaced = facts.file_problem.ends_with(kKeyReplaced),
                      .refused_reload = refused.empty() ? "" : "the last reload was rejected: " + refused,
                      .needs_restart = facts.file_needs_restart,
                      .reloading = status.configuration().reloading(),
                      .conflicts = facts.conflicts,
                      .caches = facts.volatile_caches};
  for (const auto& device : status.fence_health()) {
    if (faults.fence.empty() && !device.problem().empty()) faults.fence = device.name() + ": " + device.problem();
  }
  if (status.state_disk() == "unwritable")
    details.alarm(Effect::blocks, {"state-disk", node, node + " cannot take over: its state disk is unwritable",
                                   "repair the disk that holds state_dir on " + node});
  check_faults(status, node, facts.faults.node, std::move(faults), details);
  for (std::size_t i = 0; const PoolStatus& pool : status.pools()) {
    check_own_pool(status, pool, i < facts.gaps.size() ? facts.gaps[i] : std::vector<ReadinessGap>(), details, extras);
    check_own_resources(status, pool, details, extras);
    ++i;
  }
  for (const auto& [pool, text] : facts.outside_storage | std::views::take(kMostOfOneKind))
    extras.alarm(Effect::endangers,
                 {"storage", "", fmt::format("{}: {}", pool, text), run_on(node, "hapair check"), pool});
  for (const std::string& text : facts.config_problems | std::views::take(kMostOfOneKind))
    extras.alarm(Effect::none, {"configuration", "", "the active configuration has a problem: " + text,
                                run_on(node, "hapair check")});
  check_own_network(status, facts, extras);
  check_own_mailbox(status, facts, extras);
  const std::string place = "on " + node + ", ";
  for (const auto& [text, remedy] : facts.exposures)
    extras.warn(Effect::none, {"security", node, place + text, remedy});
  NodeReport report;
  for (const auto& [space, percent, low] : facts.spaces) {
    *report.add_spaces() = space;
    if (low)
      extras.warn(Effect::none,
                  {"space", node, fmt::format("{} is at least {} % full", space.pool(), percent),
                   run_on("", "hapair pool grow " + space.pool(), "delete data, or enlarge its disk"), space.pool()});
  }
  report.mutable_details()->Add(details.all().begin(), details.all().end());
  report.mutable_extras()->Add(extras.all().begin(), extras.all().end());
  return report;
}

std::uint16_t extra_faults(const NodeReport& report) {
  std::uint16_t faults = 0;
  for (const HealthFinding& finding : report.extras())
    faults |= finding.level() == HealthLevel::critical ? NodeFaults::kOtherCritical : NodeFaults::kOtherWarning;
  return faults;
}

void check_nodes(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const NodeReport own = own_report(status, facts.local);
  for (const HealthFinding& finding : own.details()) findings.add(finding);
  for (const HealthFinding& finding : own.extras()) findings.add(finding);
  if (partner_reports(status, facts)) check_partner_node(status, facts, findings);
}

}  // namespace hapair::agent
