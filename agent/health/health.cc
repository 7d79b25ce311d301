#include "agent/health/health.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <vector>

#include "agent/config/pool_config.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using control::v1::PoolStatus;
using control::v1::StatusReply;

// A node's ability to take over. For the partner, only what it publishes is known.
struct Taker {
  struct Pool {
    bool served_by_other = false;
    bool lease = false;  // it may take the pool over when the owner's lease expires
    std::string obstacle{};
  };
  std::string name;
  std::string policy_obstacle{};
  std::uint16_t faults = 0;
  bool has_devices = false;
  std::string fence_detail{};
  std::string file_detail{};
  std::vector<Pool> pools{};
};

bool has_inhibition(const StatusReply& status, std::string_view what) {
  return std::ranges::any_of(status.inhibitions(), [what](const auto& each) { return each.what() == what; });
}

std::string own_pool_obstacle(const PoolStatus& pool, bool disk_missing) {
  for (const auto& resource : pool.resources()) {
    if (resource.unusable()) return fmt::format("{} cannot run there: {}", resource.name(), resource.last_reason());
  }
  if (disk_missing) return "one of its disks is missing";
  if (pool.failed_here()) return "it failed there recently (hapair why; after a repair, hapair resource cleanup)";
  return pool.network_problem();
}

Taker own_taker(const StatusReply& status, const HealthFacts& facts) {
  Taker taker{.name = status.node(),
              .faults = facts.faults.node,
              .has_devices = !status.fence_devices().empty(),
              .file_detail = facts.file_problem};
  const bool manual =
      status.arbiter() != ArbiterKind::pacemaker && (!facts.automatic_takeover || has_inhibition(status, "takeover"));
  taker.policy_obstacle = status.state() == NodeState::offline                   ? "it is offline: " + status.reason()
                          : std::ranges::count(status.standby(), taker.name) > 0 ? "it is in standby"
                          : manual                                               ? "automatic takeover is disabled"
                                                                                 : "";
  for (const auto& device : status.fence_health()) {
    if (taker.fence_detail.empty() && !device.problem().empty())
      taker.fence_detail = device.name() + ": " + device.problem();
  }
  for (const PoolStatus& pool : status.pools()) {
    const bool disk_missing = (facts.faults.missing_disks >> taker.pools.size() & 1U) != 0;
    taker.pools.push_back(
        {pool.partner_state() == PoolState::serving, pool.armed(), own_pool_obstacle(pool, disk_missing)});
  }
  return taker;
}

Taker partner_taker(const StatusReply& status, const PartnerView& view) {
  // The first release of hapair does not publish whether it has fence devices, so assume that it does.
  Taker taker{.name = status.partner(), .faults = view.faults, .has_devices = view.fences_on_request || !view.extended};
  taker.policy_obstacle = view.node_state == NodeState::offline ? "it is offline"
                          : view.evacuating                     ? "it is about to be reset"
                          : view.in_standby()                   ? "it is in standby"
                          : view.no_takeover && status.arbiter() != ArbiterKind::pacemaker
                              ? "automatic takeover is disabled"
                              : "";
  for (const PoolStatus& pool : status.pools()) {
    const PartnerPool& theirs = view.pools.at(taker.pools.size());
    const char* obstacle =
        view.extended && !theirs.digest ? "it is not configured there"
        : theirs.disk_missing           ? "one of its disks is missing"
        : theirs.failed_there
            ? "it failed or cannot run there, or the state disk is unwritable; run hapair health there"
        : theirs.network.value_or(NetworkFaults{}) != NetworkFaults{} ? "the client network is down"
                                                                      : "";
    taker.pools.push_back({pool.state() == PoolState::serving, theirs.armed, obstacle});
  }
  return taker;
}

class Findings {
 public:
  explicit Findings(const StatusReply& status) : status_(status) {}

  void warn(const char* check, const std::string& node, const std::string& text) { add("warning", check, node, text); }
  void alarm(const char* check, const std::string& node, const std::string& text) {
    add("critical", check, node, text);
  }
  // Records that `node` could not take over. An empty name means that neither node could.
  void block(const char* check, const std::string& node, const std::string& text) {
    alarm(check, node, text);
    blocked_.insert(node);
  }

  [[nodiscard]] control::v1::Health health() const {
    control::v1::Health health;
    for (const std::string_view level : {"critical", "warning"}) {
      for (const auto& finding : findings_) {
        if (finding.level() == level) *health.add_findings() = finding;
      }
    }
    health.set_level(findings_.empty() ? "ok" : health.findings(0).level());
    for (const auto& [from, to] :
         {std::pair(status_.partner(), status_.node()), std::pair(status_.node(), status_.partner())}) {
      control::v1::HealthDirection& direction = *health.add_directions();
      direction.set_from(from);
      direction.set_to(to);
      direction.set_possible(!blocked_.contains("") && !blocked_.contains(to));
    }
    const bool here = health.directions(0).possible();
    const bool there = health.directions(1).possible();
    health.set_summary(here && there ? "each node can take over from the other"
                       : here || there
                           ? fmt::format("{} cannot take over from {}", here ? status_.partner() : status_.node(),
                                         here ? status_.node() : status_.partner())
                           : "neither node can take over from the other");
    return health;
  }

 private:
  void add(const char* level, const char* check, const std::string& node, const std::string& text) {
    control::v1::HealthFinding& finding = findings_.emplace_back();
    finding.set_level(level);
    finding.set_check(check);
    finding.set_node(node);
    finding.set_text(text);
  }

  const StatusReply& status_;
  std::vector<control::v1::HealthFinding> findings_;
  std::set<std::string> blocked_;
};

void check_partner(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const auto& partner = status.partner_status();
  if (!status.ccm().running())
    return findings.block("links", "", fmt::format("ccmd is not running on {}; start it", status.node()));
  if (partner.verdict() == heartbeat::Verdict::unproven) {
    findings.block("key", "",
                   fmt::format("{} is not authenticated; compare hapair key status and the versions on both nodes",
                               status.partner()));
  } else if (partner.verdict() != heartbeat::Verdict::alive || !facts.partner) {
    findings.block("partner", "",
                   fmt::format("{} is {}{}", status.partner(),
                               partner.verdict() == heartbeat::Verdict::alive ? "still starting" : partner.verdict(),
                               partner.verdict() == heartbeat::Verdict::unreachable && facts.partner_stays_off
                                   ? ", and its power is off; switch it on"
                                   : ""));
  } else if (!facts.partner->extended) {
    findings.warn(
        "partner", status.partner(),
        fmt::format("{} runs an older hapair, so its fence devices and disks are not checked", status.partner()));
  }
  if (!partner.problem().empty())
    findings.warn("partner", status.partner(), status.partner() + ": " + partner.problem());
  if (partner.verdict() == heartbeat::Verdict::alive && facts.partner &&
      (facts.partner->faults & NodeFaults::kStrayResource) != 0 &&
      std::ranges::none_of(status.pools(), &PoolStatus::in_use_on_partner))
    findings.alarm("stray", status.partner(),
                   status.partner() + " runs a resource without hapair; run hapair health there");
  if (has_inhibition(status, "maintenance")) findings.block("policy", "", status.node() + " is in maintenance");
  if (has_inhibition(status, "partner-maintenance"))
    findings.block("policy", "", status.partner() + " is in maintenance");
}

void check_storage(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  constexpr std::size_t kShown = 10;
  for (const std::string& conflict : facts.conflicts | std::views::take(kShown))
    findings.block("conflict", "", conflict);
  for (const std::string& cache : facts.volatile_caches | std::views::take(kShown))
    findings.warn("write-cache", status.node(), cache);
  // Include the partner's findings, because some are visible only on the node that has the volume active.
  const unsigned theirs =
      status.partner_status().verdict() == heartbeat::Verdict::alive && facts.partner ? facts.partner->faults : 0;
  if ((theirs & NodeFaults::kConflict) != 0 && facts.conflicts.empty())
    findings.block("conflict", "",
                   fmt::format("{} reports a disk, mount point or address with two users; run hapair health there",
                               status.partner()));
  if ((theirs & NodeFaults::kVolatileCache) != 0 && facts.volatile_caches.empty())
    findings.warn("write-cache", status.partner(),
                  fmt::format("a pool on {} can lose acknowledged writes; run hapair health there", status.partner()));
}

void check_links(const StatusReply& status, Findings& findings) {
  for (const std::string& trouble : status.mailbox_troubles()) findings.warn("leases", status.node(), trouble);
  for (const std::string& trouble : status.quorum_troubles()) findings.warn("leases", status.node(), trouble);
  if (status.partner_status().verdict() != heartbeat::Verdict::alive) return;
  for (const auto& rail : status.ccm().rails()) {
    if (rail.handshake() != ccm::HandshakeState::connected || rail.one_way())
      findings.warn("links", "",
                    fmt::format("rail {} is {}", rail.name(), rail.one_way() ? "one-way" : "not connected"));
  }
  for (const auto& network : status.ccm().networks()) {
    if (network.state() != ccm::NetworkState::beats)
      findings.warn(
          "links", "",
          fmt::format("{} {} is {}", network.is_disk() ? "mailbox disk" : "network", network.name(), network.state()));
  }
}

void check_service(const StatusReply& status, const PoolStatus& pool, Findings& findings) {
  const std::string& name = pool.name();
  const auto in_state = [&pool](std::string_view state) {
    return pool.state() == state || pool.partner_state() == state;
  };
  for (const auto& resource : pool.resources()) {
    if (resource.stray())
      findings.alarm("stray", status.node(),
                     fmt::format("{}/{} runs on {} without hapair; stop it", name, resource.name(), status.node()));
  }
  // Use of a stopped pool's storage is only a warning, because operators stop a pool to work on its storage.
  const auto in_use = pool.stopped() ? &Findings::warn : &Findings::alarm;
  if (!pool.storage_holder().empty() && pool.state() != PoolState::failed && pool.state() != PoolState::stopping)
    (findings.*in_use)(
        "stray", status.node(),
        fmt::format("{} is in use on {} without hapair: {}", name, status.node(), pool.storage_holder()));
  if (pool.in_use_on_partner())
    (findings.*in_use)(
        "stray", status.partner(),
        fmt::format("{} is in use on {} without hapair; run hapair health there", name, status.partner()));
  if (pool.configuration_differs())
    findings.warn("configuration", "",
                  fmt::format("{} is configured differently on the two nodes, so planned moves are blocked", name));
  if (in_state("failed"))
    return findings.alarm(
        "pool", pool.state() == PoolState::failed ? status.node() : status.partner(),
        name + " failed to stop" + (pool.storage_holder().empty() ? "" : ": " + pool.storage_holder()));
  if (pool.stopped()) return findings.warn("pool", "", name + " was stopped by an operator");
  if (pool.maintenance()) return findings.block("policy", "", name + " is in maintenance");
  if (in_state("serving")) return;
  const bool moving = std::ranges::any_of(std::array{"acquiring", "starting", "stopping", "releasing"}, in_state);
  if (moving && !pool.failed_here() && !pool.failed_on_partner()) return findings.warn("pool", "", name + " is moving");
  findings.alarm("pool", "", fmt::format("{} is not served: {}", name, pool.reason()));
}

void check_faults(const Taker& taker, Findings& findings) {
  const std::string& node = taker.name;
  const auto has = [&taker](std::uint16_t fault) { return (taker.faults & fault) != 0; };
  const auto detail = [](const std::string& text, const char* command) {
    return text.empty() ? fmt::format("; run {} there", command) : ": " + text;
  };
  if (has(NodeFaults::kFenceDevice))
    findings.warn(
        "fencing", node,
        fmt::format("a fence device of {} needs attention{}", node, detail(taker.fence_detail, "hapair fence test")));
  if (has(NodeFaults::kStateDiskFull))
    findings.warn("state-disk", node, fmt::format("the state disk of {} is full", node));
  if (has(NodeFaults::kWatchdog)) findings.warn("leases", node, fmt::format("the watchdog of {} is not armed", node));
  if (has(NodeFaults::kKeyRotation))
    findings.warn("key", node, fmt::format("a key rotation is unfinished on {}; run hapair key rotate", node));
  if (has(NodeFaults::kFileInvalid))
    findings.warn("configuration", node,
                  fmt::format("{} would not rejoin after a reboot, because its configuration or key file is invalid{}",
                              node, detail(taker.file_detail, "hapair check")));
  if (has(NodeFaults::kFileNotLoaded))
    findings.warn(
        "configuration", node,
        fmt::format("the configuration file on {} differs from the active one; run hapair reload there", node));
}

void check_proof(const StatusReply& status, const Taker& taker, Findings& findings) {
  const bool leases = status.arbiter() == ArbiterKind::mailbox || status.arbiter() == ArbiterKind::corosync;
  const char* no_fence = !taker.has_devices                              ? "it has no fence device"
                         : (taker.faults & NodeFaults::kFenceLimit) != 0 ? "it has reached fencing.limit"
                         : (taker.faults & NodeFaults::kCannotFence) != 0
                             ? "none of its fence devices can stop a dead node"
                             : nullptr;
  if (!leases) {
    if (no_fence != nullptr)
      findings.block("fencing", taker.name, fmt::format("{} cannot take over: {}", taker.name, no_fence));
    return;
  }
  for (std::size_t i = 0; i < taker.pools.size(); ++i) {
    if (!taker.pools[i].served_by_other || taker.pools[i].lease) continue;
    const std::string& pool = status.pools(static_cast<int>(i)).name();
    if (no_fence == nullptr) {
      findings.warn("leases", taker.name,
                    fmt::format("{} has no lease, so {} can take it over only by fencing", pool, taker.name));
    } else {
      findings.block("leases", taker.name,
                     fmt::format("{} cannot take {} over: the pool has no lease, and {}", taker.name, pool, no_fence));
    }
  }
}

void check_taker(const StatusReply& status, const Taker& taker, Findings& findings) {
  if (!taker.policy_obstacle.empty())
    findings.block("policy", taker.name, fmt::format("{} does not take over: {}", taker.name, taker.policy_obstacle));
  if (status.arbiter() != ArbiterKind::pacemaker) check_proof(status, taker, findings);
  for (std::size_t i = 0; i < taker.pools.size(); ++i) {
    const PoolStatus& pool = status.pools(static_cast<int>(i));
    if (!taker.pools[i].obstacle.empty() && !pool.stopped())
      findings.block("pool", taker.name,
                     fmt::format("{} may be unable to serve {}: {}", taker.name, pool.name(), taker.pools[i].obstacle));
  }
  check_faults(taker, findings);
}

}  // namespace

control::v1::Health assess_health(const StatusReply& status, const HealthFacts& facts) {
  Findings findings(status);
  check_partner(status, facts, findings);
  for (const PoolStatus& pool : status.pools()) check_service(status, pool, findings);
  check_storage(status, facts, findings);
  if (status.state_disk() == "unwritable")
    findings.block("state-disk", status.node(),
                   fmt::format("{} cannot take over: its state disk is unwritable", status.node()));
  check_taker(status, own_taker(status, facts), findings);
  if (status.partner_status().verdict() == heartbeat::Verdict::alive && facts.partner)
    check_taker(status, partner_taker(status, *facts.partner), findings);
  check_links(status, findings);
  if (status.configuration_differs() && std::ranges::none_of(status.pools(), &PoolStatus::configuration_differs))
    findings.warn("configuration", "",
                  "the two nodes' configurations differ; compare them with hapair check FILE FILE");
  return findings.health();
}

}  // namespace hapair::agent
