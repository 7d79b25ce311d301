#include "agent/tools/render/status_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "agent/config/policy_config.h"
#include "agent/core/devices/device_plan.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/tools/render/health_text.h"
#include "agent/tools/render/heartbeat_text.h"
#include "agent/tools/render/node_state_text.h"
#include "agent/tools/render/watchdog_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/names.h"
#include "ccm/wire/notice.h"
#include "ccm/wire/observation.h"
#include "heartbeat/clock_watch.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::PoolStatus;
using control::v1::StatusReply;

constexpr std::size_t kLabelColumns = 15;

Tone tone_of_node(std::string_view state) {
  if (state == agent::NodeState::serving || state == agent::NodeState::standby) return Tone::good;
  if (state == agent::NodeState::failed || state == agent::NodeState::offline || state == agent::NodeState::isolated)
    return Tone::bad;
  return Tone::caution;
}

bool runs_on_partner(const PoolStatus& pool) {
  return pool.state() == agent::PoolState::elsewhere && pool.partner_state() == agent::PoolState::serving;
}

std::string state_text(const PoolStatus& pool) {
  const bool idle = pool.state() == agent::PoolState::unsettled ||
                    (pool.state() == agent::PoolState::elsewhere && !runs_on_partner(pool));
  return pool.stopped() && idle && !pool.may_run_on_partner() ? "stopped" : pool.state();
}

Tone tone_of_pool(const PoolStatus& pool) {
  if (pool.state() == agent::PoolState::failed || pool.failed_here()) return Tone::bad;
  return pool.state() == agent::PoolState::serving || runs_on_partner(pool) ? Tone::good : Tone::caution;
}

std::string line(std::string_view label, std::string_view text, const Style& style) {
  return padded(label, kLabelColumns) + wrapped(text, kLabelColumns, style.width) + "\n";
}

// Joined by ", " without the empty ones.
std::string comma_list(const std::vector<std::string>& parts) {
  std::string out;
  for (const std::string& part : parts) {
    if (!part.empty()) append_item(out, part);
  }
  return out;
}

std::string with(std::string_view word, const std::string& value) {
  return value.empty() ? "" : fmt::format("{} {}", word, value);
}

std::string head(const StatusReply& status, const Style& style) {
  std::string out = fmt::format("{}: {}   (pair {}, hapaird {}, up {})\n", status.node(),
                                toned(node_state_text(status.state()), tone_of_node(status.state()), style),
                                status.pair(), status.version(), duration_text(status.now_ns() - status.started_ns()));
  if (!status.reason().empty()) out += line("  why", status.reason(), style);
  if (!status.to_do().empty()) out += line("  to do", status.to_do(), style);
  return out + "\n";
}

std::string versions(const StatusReply& status, const Style& style) {
  if (status.build().empty()) return "";
  const std::string own = status.version() + "+" + status.build();
  const std::string& ccmd = status.ccm().version();
  const std::string& theirs = status.partner_status().version();
  std::string out = line(
      "versions",
      fmt::format("{} {}, {} {}", status.node(), own, status.partner(), theirs.empty() ? "unknown" : theirs), style);
  if (!ccmd.empty() && ccmd != own) {
    out += line("", toned("the local ccmd is " + ccmd + "; run: hapair restart", Tone::caution, style), style);
  }
  if (status.ccm().refused_config()) {
    out += line(
        "ccmd",
        toned("uses its previous configuration, because it refused the file; run hapair check, then hapair restart",
              Tone::bad, style),
        style);
  }
  return out;
}

std::string refusals(const control::v1::CcmStatus& ccm) {
  const std::array<std::pair<const char*, std::uint64_t>, 5> counters{{{"wrong key", ccm.refused_key()},
                                                                       {"wrong identity", ccm.refused_identity()},
                                                                       {"wrong format", ccm.refused_layout()},
                                                                       {"stale", ccm.refused_stale()},
                                                                       {"malformed", ccm.refused_malformed()}}};
  std::vector<std::string> parts;
  for (const auto& [word, count] : counters) {
    if (count > 0) parts.push_back(fmt::format("{} {}", count, word));
  }
  return comma_list(parts);
}

std::string clocks(const StatusReply& status, const Style& style) {
  std::string text;
  for (const auto& jumps : status.local_health().clock_jumps()) {
    const std::string times = jumps.count() == 1 ? "once" : fmt::format("{} times", jumps.count());
    const std::string by = duration_text(std::abs(jumps.by_ns()));
    const std::string ago = duration_text(status.now_ns() - jumps.last_ns());
    if (jumps.kind() == heartbeat::ClockJump::wall_clock_set) {
      text += fmt::format("the wall clock was set {}, last by {} {}, {} ago; ", times, by,
                          jumps.by_ns() < 0 ? "back" : "forward", ago);
    } else {
      text += fmt::format("this node was {} {}, last for {}, {} ago; ", jumps.kind(), times, by, ago);
    }
  }
  return text.empty() ? text : line("  clocks", text + "failure detection is not affected", style);
}

// True if this reason for rejecting input is normal on any network or disk.
template <class Refusal, std::size_t Kinds>
bool harmless(std::string_view word) {
  for (std::size_t kind = 0; kind < Kinds; ++kind) {
    const auto known = static_cast<Refusal>(kind);
    if (ccm::text_of(known) == word) return ccm::nobodys_fault(known);
  }
  return false;
}

// Summarizes a link's rejected input: "; rejected: 4 forged; harmless: 12 reordered". Unacknowledged first heartbeats
// are omitted, because every start has them.
std::string odd_input(const control::v1::NetworkStatus& network) {
  std::vector<std::string> refused;
  std::vector<std::string> usual;
  for (const auto& [kind, count] :
       std::map<std::string, std::uint64_t>(network.refused().begin(), network.refused().end())) {
    if (kind == ccm::text_of(ccm::BeatRefusal::unanswered)) continue;
    const bool named = kind == "foreign" && !network.foreign().empty();
    const bool known = harmless<ccm::BeatRefusal, ccm::kBeatRefusals>(kind);
    (known ? usual : refused)
        .push_back(fmt::format("{} {}{}", count, kind, named ? " (" + network.foreign() + ")" : ""));
  }
  for (const auto& [kind, count] :
       std::map<std::string, std::uint64_t>(network.notices_refused().begin(), network.notices_refused().end())) {
    const bool known = harmless<ccm::NoticeRefusal, ccm::kNoticeRefusals>(kind);
    (known ? usual : refused).push_back(fmt::format("{} {} notice", count, kind));
  }
  return (refused.empty() ? "" : "; rejected: " + comma_list(refused)) +
         (usual.empty() ? "" : "; harmless: " + comma_list(usual));
}

std::string network_text(const control::v1::NetworkStatus& network) {
  std::string text = network.state() + (network.is_disk() ? " (mailbox disk)" : " (UDP)");
  if (network.state() == ccm::NetworkState::unsent) text += ": " + network.send_error();
  if (network.state() == ccm::NetworkState::one_way) text += ": the partner is heard, but does not hear this node";
  if (network.round_trip_ns() > 0 && network.state() == ccm::NetworkState::beats) {
    text += ", " + round_trip_text(network.round_trip_ns(), network.round_trip_mean_ns());
  }
  return text + odd_input(network);
}

std::string early_boot(const control::v1::CcmStatus& ccm, const Style& style) {
  std::string out;
  for (const std::string& problem : ccm.early_boot_problems()) {
    out += line(out.empty() ? "early boot" : "", toned(problem, Tone::caution, style), style);
  }
  return out;
}

std::string watchdog(const StatusReply& status, const Style& style) {
  const auto& ccm = status.ccm();
  if (!ccm.running()) return "";
  const auto& watchdog = ccm.watchdog();
  return line("watchdog",
              watchdog_text({.device = watchdog.device(),
                             .state = watchdog.state(),
                             .problem = watchdog.problem(),
                             .timeout_ms = watchdog.timeout_ms(),
                             .fed_until_ns = watchdog.fed_until_ns(),
                             .fed_for = watchdog.fed_for(),
                             .container = watchdog.container(),
                             .untested = watchdog.untested(),
                             .reset_ms = watchdog.reset_ms()},
                            status.now_ns(), style),
              style);
}

std::string early_channel(const StatusReply& status, const Style& style) {
  const auto& ccm = status.ccm();
  if (!ccm.running()) {
    const std::string what = ccm.problem().empty() ? "ccmd is not running on this node" : ccm.problem();
    return line("links", toned(what, Tone::bad, style), style) + clocks(status, style) + early_boot(ccm, style);
  }
  std::string out = line("links", comma_list({ccm.handshake(), with("local boot phase", ccm.phase())}), style);
  for (const auto& rail : ccm.rails()) {
    std::string text = fmt::format("{} ({})", rail.handshake(), rail.fabric());
    if (rail.handshake() == ccm::HandshakeState::connected) {
      text =
          comma_list({text, rail.late() ? "late" : "", round_trip_text(rail.round_trip_ns(), rail.round_trip_mean_ns()),
                      fmt::format("handshake {:.1f} ms", static_cast<double>(rail.connected_in_us()) / 1000)});
    } else if (rail.last_error() != ccm::FabricError::none) {
      text += ", " + rail.last_error();
    }
    out += line("  " + rail.name(), text, style);
  }
  for (const auto& network : ccm.networks()) out += line("  " + network.name(), network_text(network), style);
  if (const std::string refused = refusals(ccm); !refused.empty()) out += line("  rejected", refused, style);
  return out + clocks(status, style) + early_boot(ccm, style);
}

// Verdicts in which no authenticated page is read, or the page does not change.
constexpr std::array<std::string_view, 6> kVerdictsWithoutPages{"unknown",  "unproven",          "hung",
                                                                "ccm-gone", "interconnect-lost", "unreachable"};

std::string client_text(const control::v1::PartnerClient& client, const Style& style) {
  std::string text = client.name() + (client.beats() ? "" : ", no heartbeat");
  if (client.tells_progress()) {
    text += fmt::format(", {} done, {} outstanding", client.completed(), client.outstanding());
    if (client.outstanding() > 0) {
      text += fmt::format(", last progress {} ago (timeout {})",
                          duration_text(static_cast<std::int64_t>(client.stands_us()) * 1000),
                          duration_text(static_cast<std::int64_t>(client.limit_us()) * 1000));
    }
  }
  return client.stalled() || !client.beats() ? toned(text, Tone::bad, style) : text;
}

std::string partner(const StatusReply& status, const Style& style) {
  const auto& partner = status.partner_status();
  const Tone tone = partner.verdict() == heartbeat::Verdict::alive ? Tone::good : Tone::caution;
  const std::string since =
      partner.since_ns() > 0 ? " for " + duration_text(status.now_ns() - partner.since_ns()) : std::string();
  const std::string suspicion = suspicion_text(partner);
  const std::string output_text = comma_list({with("phase", partner.phase()), with("hapaird", partner.agent()),
                                              with("state", node_state_text(partner.node_state()))});
  const std::string verdict = toned(partner.verdict(), tone, style) + since;
  // Without current authenticated pages, the partner's values are labeled as last known.
  const bool stale = std::ranges::count(kVerdictsWithoutPages, partner.verdict()) > 0 && !output_text.empty();
  std::string out =
      line(status.partner(), comma_list({verdict, stale ? std::string() : output_text, suspicion}), style);
  if (stale) out += line("", "last known: " + output_text, style);
  for (const auto& evidence : partner.because()) {
    out += line("", fmt::format("{}: {}", evidence.channel(), evidence.fact()), style);
  }
  for (const auto& client : partner.clients()) out += line("", "consumer " + client_text(client, style), style);
  for (const std::string& limits : limits_text(status, style)) out += line("", limits, style);
  if (!partner.problem().empty()) out += line("", toned(partner.problem(), Tone::bad, style), style);
  if (status.configuration_differs()) {
    out +=
        line("", toned("configuration mismatch: its arbiter or pools differ; compare the two files", Tone::bad, style),
             style);
  }
  return out;
}

// Maintenance and disabled actions, most important first. They explain why nothing happens.
std::string inhibitions(const StatusReply& status, const Style& style) {
  static const std::map<std::string, std::string> kTexts = {
      {"takeover", "automatic takeover is disabled"},
      {"giveback", "automatic giveback is disabled"},
      {"maintenance", "in maintenance: automatic failover and resource monitoring are off"},
      {"partner-maintenance", "the partner is in maintenance: its pools are not taken over automatically"}};
  std::string out;
  for (const auto& inhibition : status.inhibitions()) {
    const auto known = kTexts.find(inhibition.what());
    std::string text = known == kTexts.end() ? inhibition.what() : known->second;
    text += inhibition.has_left_ns() ? fmt::format(", for another {}", duration_text(inhibition.left_ns()))
                                     : std::string(", with no time limit");
    text += fmt::format(" ({}: {})", inhibition.by(), inhibition.reason());
    out += line(out.empty() ? "disabled" : "", toned(text, Tone::bad, style), style);
  }
  for (const std::string& node : status.standby())
    out += line("standby", toned(node + " takes no pools", Tone::caution, style), style);
  return out;
}

// Reports a rejected or failed reload; otherwise empty.
std::string configuration(const StatusReply& status, const Style& style) {
  const auto& configuration = status.configuration();
  if (configuration.refused().empty()) return "";
  if (configuration.partly_applied())
    return line("configuration", toned("the last reload failed; " + configuration.refused(), Tone::bad, style), style);
  const std::string text =
      fmt::format("reload of {} was rejected at {}; the configuration read at {} is still active: {}",
                  configuration.file(), wall_text(configuration.refused_wall_us(), true),
                  wall_text(configuration.read_wall_us(), true), configuration.refused());
  return line("configuration", toned(text, Tone::bad, style), style);
}

std::string state_disk(const StatusReply& status, const Style& style) {
  if (status.state_disk().empty() || status.state_disk() == "ok") return "";
  return line("state disk", toned(status.state_disk(), Tone::bad, style), style);
}

std::string fencing(const StatusReply& status, const Style& style) {
  const std::string devices = joined(status.fence_devices());
  std::string text =
      status.arbiter() == agent::ArbiterKind::pacemaker ? std::string("by the cluster")
      : !devices.empty()                                ? "by " + devices
      : status.arbiter() == agent::ArbiterKind::mailbox || status.arbiter() == agent::ArbiterKind::corosync
          ? std::string("no device: a takeover needs a release, a reboot, an expired lease or hapair confirm-down")
          : std::string("no device: a takeover needs a release, a reboot or hapair confirm-down");
  if (status.has_last_fence()) {
    const auto& last = status.last_fence();
    text += fmt::format("; last: {}", last.result());
    if (!last.device().empty()) text += " by " + last.device();
    text += " after " + duration_text(static_cast<std::int64_t>(last.took_us()) * 1000);
    if (last.when_ns() > 0) text += fmt::format(", {} ago", duration_text(status.now_ns() - last.when_ns()));
    if (!last.reason().empty()) text += " (" + last.reason() + ")";
  }
  if (status.has_fences_left() && status.fences_left() == 0) {
    text += fmt::format("; automatic fencing of {} is suspended because fencing.limit was reached", status.partner());
  }
  std::string out = line("fencing", text, style);
  for (const auto& device : status.fence_health()) {
    std::string health = device.needs_repair() ? "WARNING: " + device.health() : device.health();
    if (device.reading() == agent::PowerState::on || device.reading() == agent::PowerState::off) {
      health +=
          fmt::format(", read \"{}\" {} ago", device.reading(), duration_text(status.now_ns() - device.queried_ns()));
    }
    if (device.untested()) health += ", never tested";
    out += line("  " + device.name(), device.problem().empty() ? health : health + ": " + device.problem(), style);
  }
  return out;
}

std::string silence(const StatusReply& status, const Style& style) {
  if (status.silence_timeout_ns() == 0) return "";
  std::string text =
      fmt::format("timeout {}; longest so far: {}", duration_text(status.silence_timeout_ns()),
                  status.longest_silence_ns() == 0 ? "none" : duration_text(status.longest_silence_ns()));
  if (status.tie_break_delay_ns() > 0) {
    text += fmt::format("; in a split {} fences first, and this node waits {} longer", status.partner(),
                        duration_text(status.tie_break_delay_ns()));
  }
  return line("silence", text, style);
}

constexpr int kListedResources = 20;

bool is_notable(const control::v1::ResourceStatus& resource) {
  return resource.restarts() > 0 || resource.stray() || resource.unusable() ||
         resource.state() == agent::ResourceState::failed;
}

// "running: 998, starting: 2", for a pool that is too large to list.
std::string resource_counts(const PoolStatus& pool) {
  std::map<std::string, int> counts;
  for (const auto& resource : pool.resources())
    ++counts[resource.state() + (resource.unmonitored() ? " (unmonitored)" : "")];
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [state, count] : counts) parts.push_back(fmt::format("{} {}", count, state));
  return "    resources on this node: " + comma_list(parts) + "\n";
}

// One line if all resources have the same state, otherwise one each.
std::string resources(const PoolStatus& pool, const std::string& partner, const Style& style) {
  constexpr std::size_t kIndent = 4;
  std::set<std::string> states;
  std::string names;
  std::size_t name_columns = 0;
  bool quiet = true;
  for (const auto& resource : pool.resources()) {
    states.insert(resource.state());
    append_item(names, resource.name() + (resource.unmonitored() ? " (unmonitored)" : ""));
    name_columns = std::max(name_columns, resource.name().size());
    quiet = quiet && resource.busy().empty() && !is_notable(resource);
  }
  if (states.empty()) return "";
  const bool large = pool.resources_size() > kListedResources;
  if (states.size() == 1 && quiet && !large) {
    std::string state = *states.begin();
    if (state == agent::ResourceState::stopped && pool.state() == agent::PoolState::elsewhere) {
      state = runs_on_partner(pool) ? "running on " + partner : "stopped on this node";
    }
    return std::string(kIndent, ' ') + wrapped(fmt::format("{}: {}", state, names), kIndent, style.width) + "\n";
  }
  std::string out = large ? resource_counts(pool) : "";
  for (const auto& resource : pool.resources()) {
    if (large && !is_notable(resource)) continue;
    const std::string state = resource.stray() ? "stray" : resource.unusable() ? "unusable" : resource.state();
    const Tone tone = state == agent::ResourceState::failed || state != resource.state() ? Tone::bad : Tone::plain;
    std::string text = toned(padded(state, 9), tone, style) + resource.type();
    if (!resource.busy().empty()) text += ", " + resource.busy() + " in progress";
    if (resource.unmonitored()) text += ", unmonitored";
    if (resource.restarts() == 1) text += ", restarted once";
    if (resource.restarts() > 1) text += fmt::format(", restarted {} times", resource.restarts());
    if (!resource.last_reason().empty()) text += ": " + resource.last_reason();
    const std::size_t indent = kIndent + name_columns + 2;
    out += std::string(kIndent, ' ') + padded(resource.name(), name_columns + 2) + wrapped(text, indent, style.width) +
           "\n";
  }
  return out;
}

// The lease's state, to be appended to the pool's "FOR" column.
std::string lease_text(const PoolStatus& pool, std::int64_t now_ns) {
  if (pool.has_expiry_ns()) return ", the partner's lease expires in " + duration_text(pool.expiry_ns() - now_ns);
  if (!pool.leased()) return "";
  if (!pool.has_lease_over_ns()) return ", under a lease";
  const std::int64_t left = pool.lease_over_ns() - now_ns;
  return left > 0 ? ", lease valid for " + duration_text(left) : std::string(", lease expired");
}

std::string arbiter(const StatusReply& status, const Style& style) {
  if (status.arbiter() == agent::ArbiterKind::corosync) {
    std::string out = line(
        "arbiter", "corosync: " + (status.quorum().empty() ? std::string("not queried yet") : status.quorum()), style);
    for (const std::string& trouble : status.quorum_troubles())
      out += line("", toned(trouble, Tone::bad, style), style);
    return out;
  }
  if (status.arbiter() != agent::ArbiterKind::mailbox) return "";
  std::string out;
  for (const std::string& trouble : status.mailbox_troubles()) {
    out += line(out.empty() ? "arbiter" : "", toned(trouble, Tone::bad, style), style);
  }
  return out.empty() ? line("arbiter", "mailbox", style) : out;
}

std::string pools(const StatusReply& status, const Style& style) {
  std::size_t name = 4;
  std::size_t node = 5;
  std::size_t state = 5;
  for (const PoolStatus& pool : status.pools()) {
    name = std::max(name, pool.name().size());
    node = std::max({node, pool.home().size(), pool.owner().size()});
    state = std::max(state, state_text(pool).size());
  }
  const auto row = [&](std::string_view n, std::string_view home, std::string_view owner, std::string_view epoch,
                       const std::string& s, std::string_view since) {
    return fmt::format("{}  {}  {}  {}  {}  {}\n", padded(n, name), padded(home, node), padded(owner, node),
                       right_aligned(epoch, 5), s, since);
  };
  std::string out =
      "\n" + toned(row("POOL", "HOME", "OWNER", "EPOCH", padded("STATE", state), "FOR"), Tone::dim, style);
  for (const PoolStatus& pool : status.pools()) {
    std::string since = pool.since_ns() > 0 ? duration_text(status.now_ns() - pool.since_ns()) : "";
    if (pool.claim() > 0) since += fmt::format(", claims epoch {}", pool.claim());
    if (pool.has_giveback_due_ns()) {
      since += ", giveback in " + duration_text(pool.giveback_due_ns() - status.now_ns());
    }
    if (pool.retry_due_ns() > status.now_ns())
      since += ", retry in " + duration_text(pool.retry_due_ns() - status.now_ns());
    since += lease_text(pool, status.now_ns());
    if (!pool.pinned_to().empty()) since += ", pinned to " + pool.pinned_to();
    if (pool.maintenance()) since += ", in maintenance";
    out += row(pool.name(), pool.home(), pool.owner().empty() ? "?" : pool.owner(), std::to_string(pool.epoch()),
               toned(padded(state_text(pool), state), tone_of_pool(pool), style), since);
    const bool settled = tone_of_pool(pool) == Tone::good;
    if (!settled && !pool.reason().empty()) out += "    " + wrapped(pool.reason(), 4, style.width) + "\n";
    out += resources(pool, status.partner(), style);
  }
  return out;
}

}  // namespace

std::string status_text(const StatusReply& status, const Style& style) {
  const std::string health = status.has_health() ? health_text(status.health(), style) + "\n" : "";
  return health + head(status, style) + early_channel(status, style) + watchdog(status, style) +
         partner(status, style) + versions(status, style) + configuration(status, style) + state_disk(status, style) +
         inhibitions(status, style) + arbiter(status, style) + fencing(status, style) + silence(status, style) +
         pools(status, style);
}

}  // namespace hapair::cli
