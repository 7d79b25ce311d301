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
    findings.add("fence-device", node, {.detail = details.fence, .advice = {repair_fence_device(status, node)}});
  if (has(NodeFaults::kUnconfirmedDevice)) findings.add("fence-unconfirmed", node);
  if (has(NodeFaults::kStateDiskFull)) findings.add("state-disk-full", node);
  if (has(NodeFaults::kWatchdog)) findings.add("watchdog-unarmed", node);
  if (has(NodeFaults::kKeyRotation)) findings.add("key-rotation", node);
  if (has(NodeFaults::kFileInvalid))
    findings.add(details.key_replaced ? FindingCode("key-replaced") : FindingCode("file-invalid"), node,
                 {.detail = details.file});
  if (has(NodeFaults::kFileNotLoaded) && details.reloading) findings.add("reloading", node);
  if (has(NodeFaults::kFileNotLoaded) && !details.reloading) {
    const std::string load = details.needs_restart
                                 ? run_on(node, "hapair restart")
                                 : run_on(node, "hapair reload", details.refused_reload.empty() ? "" : "correct that");
    findings.add("file-not-loaded", node, {.detail = details.refused_reload, .advice = {load}});
  }
  if (has(NodeFaults::kUnchecked)) findings.add("unchecked", node);
  if (has(NodeFaults::kConflict) && details.conflicts.empty())
    details.conflicts.push_back(node + " reports a disk, mount point or address with two users");
  for (const std::string& conflict : details.conflicts | std::views::take(kMostOfOneKind))
    findings.add("conflict", node, {.detail = conflict});
  if (has(NodeFaults::kVolatileCache) && details.caches.empty())
    details.caches.push_back("a pool on " + node + " can lose acknowledged writes");
  for (const std::string& cache : details.caches | std::views::take(kMostOfOneKind))
    findings.add("write-cache", node, {.detail = cache});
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

  void unready(const std::string& why, const std::string& next_step, const FindingCode& code = "cannot-serve") {
    findings_.add(serves_ || pool_.stopped() ? FindingCode("cannot-start-again") : code, node_,
                  {.pool = pool_.name(), .detail = why, .advice = {next_step}});
  }

  // It is tried again after a pause, so a takeover may work.
  void failed(const std::string& why) {
    const std::string again = retry("repair the cause (see hapair why on " + node_ + ")");
    if (!pool_.stopped())
      findings_.add("failed-there", node_, {.pool = pool_.name(), .detail = why, .advice = {again}});
  }

  void unreachable(const std::string& why) {
    if (!pool_.stopped()) findings_.add("client-network", node_, {.pool = pool_.name(), .detail = why});
  }

  // This is only a warning for a stopped pool, because operators stop a pool to work on its storage.
  void in_use(const std::string& holder) {
    findings_.add(pool_.stopped() ? FindingCode("stopped-in-use") : FindingCode("in-use"), node_,
                  {.pool = pool_.name(), .detail = holder});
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
                    bool wrong_storage, Findings& details, Findings& extras) {
  const std::string& node = status.node();
  PoolFindings found(status, pool, true, details);
  for (const ReadinessGap& gap : gaps | std::views::take(kMostOfOneKind)) {
    if (wrong_storage && pool.state() == PoolState::serving) {
      details.add("serves-other-storage", node,
                  {.pool = pool.name(), .detail = gap.text, .advice = {remedy_of(gap, node)}});
    } else if (gap.blocks) {
      found.unready(gap.text, remedy_of(gap, node),
                    wrong_storage ? FindingCode("wrong-storage") : FindingCode("cannot-serve"));
    } else {
      extras.add("readiness-gap", node, {.pool = pool.name(), .detail = gap.text, .advice = {remedy_of(gap, node)}});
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
  if (pool.giveback_limit_reached()) extras.add("giveback-limit", node, {.pool = pool.name()});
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
    details.add("stray-resource", node, {.subject = pool.name() + "/" + resource.name()});
  const ResourceStatus* unprobed = first([](const ResourceStatus& each) {
    return !each.unusable() &&
           (each.last_result() == ActionOutcome::failed || each.last_result() == ActionOutcome::timed_out);
  });
  if (unprobed != nullptr && pool.state() == PoolState::elsewhere) {
    const std::string again = PoolFindings(status, pool, true, extras).retry("repair the cause", unprobed);
    extras.add("probe-fails", node, {pool.name(), unprobed->name(), unprobed->last_reason(), {again}});
  }
  if (pool.state() != PoolState::serving) return;
  for (const auto& resource : pool.resources() | std::views::filter(is_degraded) | std::views::take(kMostOfOneKind))
    extras.add("resource-degraded", node, {pool.name(), resource.name(), resource.warning()});
  if (const ResourceStatus* slow = first([](const ResourceStatus& each) {
        return each.state() == ResourceState::running && each.last_result() == ActionOutcome::timed_out &&
               !each.unmonitored();
      })) {
    extras.add("slow-monitor", node, {pool.name(), slow->name(), slow->last_reason()});
  }
  const auto is_down = [](const ResourceStatus& each) { return each.state() != ResourceState::running; };
  const ResourceStatus* failed = first([&](const ResourceStatus& each) {
    return is_down(each) && (each.restarts() > 0 || each.state() == ResourceState::failed);
  });
  if (failed != nullptr) return extras.add("resource-failed", node, {pool.name(), failed->name()});
  if (const ResourceStatus* down = first(is_down))
    extras.add("resource-restarting", node, {pool.name(), down->name(), down->state()});
}

void check_own_network(const StatusReply& status, const LocalFacts& facts, Findings& extras) {
  const std::string& node = status.node();
  for (const auto& [pool, address, other_host] : facts.taken_addresses)
    extras.add("address-taken", node, {pool, address, other_host});
  const auto rails = std::ranges::count(facts.lossy_links, true, &LocalFacts::LossyLink::is_rail);
  for (const auto& [title, problem, remedy, is_rail] : facts.lossy_links) {
    const bool no_good_rail = is_rail && rails >= status.ccm().rails_size();
    extras.add(no_good_rail ? FindingCode("rails-drop-frames") : FindingCode("link-drops-frames"), node,
               {.subject = title, .detail = problem, .advice = {remedy}});
  }
  for (const auto& [title, near_misses] : facts.unsteady_links)
    extras.add("link-unsteady", node, {.subject = title, .detail = std::to_string(near_misses)});
  for (const std::string& trouble : status.mailbox_troubles()) extras.add("mailbox-trouble", node, {.detail = trouble});
  for (const std::string& trouble : status.quorum_troubles()) extras.add("quorum-trouble", node, {.detail = trouble});
}

Findings partner_flags(const StatusReply& status, const PartnerView& view) {
  Findings findings(status);
  const std::string& node = status.partner();
  const std::string details = run_on(node, "hapair health");
  check_faults(status, node, view.faults, {}, findings);
  if ((view.faults & NodeFaults::kStrayResource) != 0) findings.add("partner-stray", node);
  for (int i = 0; i < status.pools_size(); ++i) {
    const PartnerPool& theirs = view.pools.at(static_cast<std::size_t>(i));
    PoolFindings found(status, status.pools(i), false, findings);
    if (!theirs.configured) found.unready("it is not configured there", kApplyRightFile);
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
  // The report's findings replace the flag that they explain. One without a code, as from 0.5.0, takes the flag's.
  const auto add = [&findings](const HealthFinding& flag, const auto& reported, const auto& matches) {
    for (HealthFinding each : reported | std::views::filter(matches)) {
      if (each.code().empty()) {
        each.set_code(flag.code());
        each.set_passes(flag.passes());
      }
      findings.add(each);
    }
    if (std::ranges::none_of(reported, matches)) findings.add(flag);
  };
  const Findings flags = partner_flags(status, *facts.partner);
  for (const HealthFinding& flag : flags.all())
    add(flag, facts.partner_report.details(), [&flag](const HealthFinding& each) { return explains(each, flag); });
  Findings others(status);
  if ((facts.partner->faults & NodeFaults::kOtherCritical) != 0) others.add("other-problem", status.partner());
  if ((facts.partner->faults & NodeFaults::kOtherWarning) != 0) others.add("other-warning", status.partner());
  for (const HealthFinding& flag : others.all())
    add(flag, facts.partner_report.extras(),
        [&flag](const HealthFinding& each) { return each.level() == flag.level(); });
}

}  // namespace

NodeReport own_report(const StatusReply& status, const LocalFacts& facts) {
  Findings details(status);
  Findings extras(status);
  const std::string& node = status.node();
  const std::string& refused = status.configuration().refused();
  if (status.configuration().partly_applied() && !refused.empty())
    extras.add("reload-failed", node, {.detail = refused});
  FaultDetails faults{.file = facts.file_problem,
                      .key_replaced = facts.key_replaced,
                      .refused_reload = refused.empty() ? "" : "the last reload was rejected: " + refused,
                      .needs_restart = facts.file_needs_restart,
                      .reloading = status.configuration().reloading(),
                      .conflicts = facts.conflicts,
                      .caches = facts.volatile_caches};
  for (const auto& device : status.fence_health()) {
    if (faults.fence.empty() && !device.problem().empty() && device.needs_repair())
      faults.fence = device.name() + ": " + device.problem();
  }
  if (status.state_disk() == "unwritable") details.add("state-disk-unwritable", node);
  check_faults(status, node, facts.faults.node, std::move(faults), details);
  for (std::size_t i = 0; const PoolStatus& pool : status.pools()) {
    check_own_pool(status, pool, i < facts.gaps.size() ? facts.gaps[i] : std::vector<ReadinessGap>(),
                   facts.wrong_storage[i], details, extras);
    check_own_resources(status, pool, details, extras);
    ++i;
  }
  for (const auto& [pool, text] : facts.outside_storage | std::views::take(kMostOfOneKind))
    extras.add("outside-storage", node, {.pool = pool, .detail = text});
  for (const std::string& text : facts.config_problems | std::views::take(kMostOfOneKind))
    extras.add("rule-broken", node, {.detail = text});
  check_own_network(status, facts, extras);
  check_own_mailbox(status, facts, extras);
  if (!status.gate_problem().empty()) extras.add("gate-unavailable", node, {.detail = status.gate_problem()});
  if (lacks_watchdog_test(status)) extras.add("watchdog-untested", node);
  for (const auto& [text, remedy] : facts.exposures)
    extras.add("exposed-secret", node, {.detail = text, .advice = {remedy}});
  NodeReport report;
  for (const auto& [space, percent, low] : facts.spaces) {
    *report.add_spaces() = space;
    if (low) extras.add("low-space", node, {.pool = space.pool(), .detail = std::to_string(percent)});
  }
  report.mutable_details()->Add(details.all().begin(), details.all().end());
  report.mutable_extras()->Add(extras.all().begin(), extras.all().end());
  return report;
}

NodeFaults extra_faults(const StatusReply& status, const NodeReport& report) {
  NodeFaults faults;
  for (const HealthFinding& finding : report.extras()) {
    faults.node |= finding.level() == HealthLevel::critical ? NodeFaults::kOtherCritical : NodeFaults::kOtherWarning;
    for (int i = 0; prevented_by(finding).planned_move && i < status.pools_size(); ++i) {
      if (finding.pool().empty() || finding.pool() == status.pools(i).name())
        faults.unready |= static_cast<std::uint16_t>(1U << i);
    }
  }
  return faults;
}

void check_nodes(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const NodeReport own = own_report(status, facts.local);
  for (const HealthFinding& finding : own.details()) findings.add(finding);
  for (const HealthFinding& finding : own.extras()) findings.add(finding);
  if (partner_reports(status, facts)) check_partner_node(status, facts, findings);
}

}  // namespace hapair::agent
