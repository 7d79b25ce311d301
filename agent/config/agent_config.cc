#include "agent/config/agent_config.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>

#include "agent/config/alert_config.h"
#include "agent/config/container_promise.h"
#include "agent/config/fence_config.h"
#include "agent/config/gate_cover.h"
#include "agent/config/pacemaker_config.h"
#include "agent/config/reservation_config.h"
#include "agent/config/resource_config.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/base/unix_socket.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

std::string ms_text(Duration d) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%g", ms_of(d));
  return text.data();
}

// Zero means that the phase has no timeout.
void read_phase_bounds(ConfigObject& heartbeat, HeartbeatConfig& out) {
  using ccm::BootPhase;

  ConfigObject object = heartbeat.object("phase_bounds_ms", false);
  for (const BootPhase phase : {BootPhase::early, BootPhase::root, BootPhase::storage_starting,
                                BootPhase::storage_stopping, BootPhase::shutting_down}) {
    out.phase_bounds.at(static_cast<std::size_t>(phase)) = object.milliseconds(ccm::text_of(phase));
  }
  object.finish();
}

HeartbeatConfig read_heartbeat(ConfigObject& root) {
  ConfigObject object = root.object("heartbeat", false);
  HeartbeatConfig heartbeat;
  heartbeat.floor = object.milliseconds("floor_ms");
  heartbeat.ceiling = object.milliseconds("ceiling_ms");
  heartbeat.agent_floor = object.milliseconds("agent_floor_ms");
  read_phase_bounds(object, heartbeat);
  object.finish();
  return heartbeat;
}

TakeoverConfig read_takeover(ConfigObject& root) {
  ConfigObject object = root.object("takeover", false);
  TakeoverConfig takeover;
  takeover.automatic = object.boolean("automatic");
  takeover.hold = object.milliseconds("hold_ms");
  takeover.silence = object.milliseconds("silence_ms");
  takeover.agent_silent = object.milliseconds("agent_silent_ms");
  takeover.ccm_silent = object.milliseconds("ccm_silent_ms");
  object.leave("storage_stalled_ms");  // mark it as known, even if it is absent
  if (object.has("storage_stalled_ms")) {
    takeover.storage_stalled = object.milliseconds("storage_stalled_ms");
  }
  takeover.reboot_silent = object.milliseconds("reboot_silent_ms");
  object.finish();
  return takeover;
}

GivebackConfig read_giveback(ConfigObject& root) {
  ConfigObject object = root.object("giveback", false);
  GivebackConfig giveback;
  giveback.automatic = object.boolean("automatic");
  giveback.stable = object.milliseconds("stable_ms");
  giveback.bound = object.milliseconds("bound_ms");
  giveback.limit = object.integer<int>("limit");
  giveback.limit_within = object.milliseconds("limit_within_ms");
  object.finish();
  return giveback;
}

LeaseConfig read_lease(ConfigObject& root, ArbiterKind arbiter, Duration silence) {
  // A Corosync lease must outlast the forming of a new ring and the quorum device's timeout.
  const double shortest = arbiter == ArbiterKind::corosync ? 20'000 : 5'000;
  const double usual = std::clamp(ms_of(silence) + 1'000, shortest, ccm::definition_of("lease.duration_ms").max);
  ConfigObject object = root.object("lease", false);
  LeaseConfig lease;
  lease.duration = object.milliseconds("duration_ms", {.fallback = usual});
  lease.stop = object.milliseconds("stop_ms");
  object.finish();
  return lease;
}

// A constraint between two times: `value` must not be below `limit`.
struct TimeRelation {
  std::string key;  // the full key of `value`
  Duration value{};
  std::string limit_is;  // how `limit` is derived: "2 x ccm.pace_ms (2 x 10 = 20)"
  Duration limit{};
  std::string why;  // the consequence of a violation
};

void check_heartbeat(const AgentConfig& config, std::vector<TimeRelation>& out) {
  const HeartbeatConfig& beat = config.heartbeat;
  const Duration two_paces = 2 * config.pair.pace;
  const std::string two_paces_text =
      "2 x ccm.pace_ms (2 x " + ms_text(config.pair.pace) + " = " + ms_text(two_paces) + ")";
  out.push_back(
      {"heartbeat.floor_ms", beat.floor, two_paces_text, two_paces, "a single late heartbeat would count as silence"});
  out.push_back({"heartbeat.agent_floor_ms", beat.agent_floor, two_paces_text, two_paces,
                 "hapaird's heartbeat is only read once per ccm.pace_ms"});
  out.push_back({"heartbeat.ceiling_ms", beat.ceiling, "heartbeat.floor_ms (" + ms_text(beat.floor) + ")", beat.floor,
                 "the maximum timeout must not be below the minimum"});
  out.push_back({"heartbeat.ceiling_ms", beat.ceiling, "heartbeat.agent_floor_ms (" + ms_text(beat.agent_floor) + ")",
                 beat.agent_floor, "the maximum timeout must not be below the minimum for hapaird's heartbeat"});
  out.push_back({"heartbeat.agent_floor_ms", beat.agent_floor, "heartbeat.floor_ms (" + ms_text(beat.floor) + ")",
                 beat.floor, "a hung node would first be reported as agent-hung"});
  const Duration give_up = config.pair.operation_deadline + config.pair.pace;
  out.push_back({"heartbeat.ceiling_ms", beat.ceiling,
                 "ccm.operation_deadline_ms + ccm.pace_ms (" + ms_text(config.pair.operation_deadline) + " + " +
                     ms_text(config.pair.pace) + " = " + ms_text(give_up) + ")",
                 give_up, "the partner would count as silent before the first unanswered read has timed out"});
}

void check_policy(const AgentConfig& config, std::vector<TimeRelation>& out) {
  const HeartbeatConfig& beat = config.heartbeat;
  out.push_back({"takeover.agent_silent_ms", config.takeover.agent_silent,
                 "heartbeat.agent_floor_ms (" + ms_text(beat.agent_floor) + ")", beat.agent_floor,
                 "a silent hapaird cannot be detected that quickly"});
  out.push_back({"takeover.ccm_silent_ms", config.takeover.ccm_silent,
                 "heartbeat.floor_ms (" + ms_text(beat.floor) + ")", beat.floor,
                 "a silent ccmd cannot be detected that quickly"});
  if (config.giveback.automatic) {
    out.push_back({"giveback.stable_ms", config.giveback.stable, "heartbeat.ceiling_ms (" + ms_text(beat.ceiling) + ")",
                   beat.ceiling, "a pool could be given back to a partner that has just failed again"});
  }
}

// Assumes that the partner has the same ccm.poison.bound_ms as this node.
void check_poison(const AgentConfig& config, std::vector<TimeRelation>& out) {
  for (std::size_t i = 0; i < config.fencing.devices.size(); ++i) {
    const FenceDeviceConfig& device = config.fencing.devices[i];
    if (!is_poison(device)) continue;
    out.push_back({"fencing.devices[" + std::to_string(i) + "].timeout_ms", device.timeout,
                   "ccm.poison.bound_ms (" + ms_text(config.pair.poison.bound) + ")", config.pair.poison.bound,
                   "this node would give up before the partner has had time to stop its pools"});
  }
}

void check_times(const AgentConfig& config, ccm::ConfigProblems& problems) {
  std::vector<TimeRelation> relations;
  check_poison(config, relations);
  check_heartbeat(config, relations);
  check_policy(config, relations);
  for (const TimeRelation& relation : relations) {
    if (relation.value >= relation.limit) continue;
    const std::string last_key = relation.key.substr(relation.key.rfind('.') + 1);
    problems.add_sentence(relation.key, last_key + " (" + ms_text(relation.value) + ") is shorter than " +
                                            relation.limit_is + ": " + relation.why);
  }
}

void check_folders(ConfigObject& root, const AgentConfig& config) {
  const auto& [state, run] = std::pair(config.state_dir, config.pair.run_dir);
  if (!state.empty() && state.front() != '/') {
    root.problems().add(root.path("state_dir"), "\"" + state + "\"", "an absolute path");
  }
  if (!run.empty() && (state == run || state.starts_with(run + "/"))) {
    root.problems().add_sentence(
        root.path("state_dir"), "state_dir (" + state + ") is inside run_dir (" + run +
                                    "), which is erased at reboot; the ownership record must be on persistent storage");
  }
  // The longer of the two socket paths in run_dir.
  const std::string socket = std::max(config.control_socket(), config.alert_socket(),
                                      [](const auto& a, const auto& b) { return a.size() < b.size(); });
  if (socket.size() > kMaxSocketPath) {
    root.problems().add_sentence(root.path("run_dir"),
                                 "the control socket's path " + socket + " has " + std::to_string(socket.size()) +
                                     " bytes; allowed: " + std::to_string(kMaxSocketPath) + "; use a shorter run_dir");
  }
}

// A lease needs an arbiter that both nodes see, and a watchdog that resets a node which cannot stop.
void check_watchdog(ConfigObject& root, const AgentConfig& config) {
  if (config.pair.watchdog || uses_gate(config)) return;
  const bool has_witness = config.arbiter == ArbiterKind::mailbox && has_drbd_pool(config.pools);
  root.problems().add_sentence(root.path("arbiter"), "arbiter is \"" + std::string(text_of(config.arbiter)) +
                                                         "\", but ccm.watchdog is not set; leases need a watchdog to "
                                                         "reset a node that hangs" +
                                                         (has_witness ? ", because " + gate_bypass(config.pools) : "") +
                                                         ". Set ccm.watchdog.device");
}

// With leases, every fence device must stop the partner. A node that only lost disk access keeps running. It could take
// a pool back when an old lease expires, although that does not prove that the new owner has stopped.
void check_fences_end_nodes(ConfigObject& root, const AgentConfig& config) {
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    if (is_poison(device) || switches_power(device)) continue;
    root.problems().add_sentence(root.path("fencing.devices"),
                                 "arbiter is \"" + std::string(text_of(config.arbiter)) + "\", but " + device.name +
                                     " only blocks the partner's disk access and leaves it running, which makes leases "
                                     "unsafe; use a power switch or poison, or use arbiter \"none\" with this device");
  }
}

// A takeover at the lease's expiry relies on the owner being able to stop its pool in time.
void check_lease(ConfigObject& root, const AgentConfig& config) {
  check_watchdog(root, config);
  check_fences_end_nodes(root, config);
  if (config.lease.stop != Duration::zero()) return;
  root.problems().add_sentence(root.path("lease.stop_ms"),
                               "stop_ms is 0, so every expired lease would end in a watchdog reset; set it to the time "
                               "that the resources need to stop");
}

void check_mailbox(ConfigObject& root, const AgentConfig& config) {
  if (deciding_disks(config.pair).empty()) {
    root.problems().add_sentence(root.path("arbiter"),
                                 "arbiter is \"mailbox\", but no mailbox disk is configured; list one or three shared "
                                 "disks in ccm.mailbox_disks");
  }
  check_lease(root, config);
}

CorosyncConfig read_corosync(ConfigObject& root) {
  CorosyncConfig config;
  ConfigObject corosync = root.object("corosync", false);
  config.fleet = corosync.boolean("fleet");
  config.group = corosync.text("group");
  if (!PairName::parse(config.group)) {
    root.problems().add(corosync.path("group"), "\"" + config.group + "\"",
                        "a name of at most 31 letters, digits, '-', '_' and '.', beginning with a letter or digit");
  }
  corosync.finish();
  return config;
}

// Without an arbiter or a fence device, no takeover after a failure can be proven.
void check_permits(ConfigObject& root, const AgentConfig& config) {
  if (config.arbiter == ArbiterKind::mailbox) return check_mailbox(root, config);
  if (config.arbiter == ArbiterKind::corosync) return check_lease(root, config);
  if (config.arbiter == ArbiterKind::pacemaker) return;  // Pacemaker handles fencing
  if (!config.takeover.automatic || !config.fencing.devices.empty()) return;
  root.problems().add_sentence(
      root.path("fencing.devices"),
      "takeover.automatic is true, but arbiter is \"none\" and there is no fence device, so nothing can prove that a "
      "silent partner has stopped; add a fence device, or set takeover.automatic to false and use hapair confirm-down");
}

// Only a node that has lost power or rebooted has lost its current copy.
void check_pair_can_replicate(ConfigObject& root, const AgentConfig& config) {
  const auto& devices = config.fencing.devices;
  if (config.arbiter == ArbiterKind::pacemaker) {
    root.problems().add_sentence(root.path("arbiter"), kDrbdUnderPacemaker);
  } else if ((std::ranges::none_of(devices, switches_power) && config.arbiter != ArbiterKind::mailbox) ||
             !std::ranges::all_of(devices, [](const auto& device) {
               return switches_power(device) || is_poison(device) || preempts_disks(device);
             })) {
    root.problems().add_sentence(root.path("fencing"),
                                 "pools on DRBD need a fence device that switches power, or the arbiter mailbox, and "
                                 "no fence agent that only blocks disks or networks");
  }
}

// Devices of one level keep the order of the file.
void order_by_level(std::vector<FenceDeviceConfig>& devices) {
  for (auto it = devices.begin(); it != devices.end(); ++it) {
    const auto place = std::ranges::upper_bound(devices.begin(), it, it->level, {}, &FenceDeviceConfig::level);
    std::rotate(place, it, it + 1);
  }
}

}  // namespace

std::string_view text_of(ArbiterKind arbiter) {
  switch (arbiter) {
    case ArbiterKind::none:
      return "none";
    case ArbiterKind::mailbox:
      return "mailbox";
    case ArbiterKind::pacemaker:
      return "pacemaker";
    case ArbiterKind::corosync:
      return "corosync";
  }
  return "unknown";
}

std::string_view text_of(FenceAction action) {
  switch (action) {
    case FenceAction::off:
      return "off";
    case FenceAction::reboot:
      return "reboot";
    case FenceAction::cycle:
      return "cycle";
  }
  return "unknown";
}

namespace {

// `built_in` is the program's folder in a build tree.
std::string own_program(const std::string& name, const std::string& built_in) {
  std::error_code ignored;
  const std::filesystem::path here = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const auto& folder : {here, here.parent_path() / "sbin", here.parent_path() / built_in,
                             std::filesystem::path("/usr/sbin"), std::filesystem::path("/usr/local/sbin")}) {
    const std::string program = folder / name;
    if (::access(program.c_str(), X_OK) == 0) return program;
  }
  return {};
}

}  // namespace

AgentPlaces AgentPlaces::from_environment() {
  AgentPlaces places;
  if (const char* root = std::getenv("OCF_ROOT"); root != nullptr && *root != '\0') places.ocf_root = root;
  places.reserve_program = own_program("hapair-reserve", "reservation");
  places.daemon_program = own_program("hapaird", "daemon");
  places.ccm_program = own_program("ccmd", "../ccm/daemon");
  return places;
}

std::expected<AgentConfig, ccm::ConfigProblems> load_agent_config(const std::string& file, const AgentPlaces& places) {
  auto document = ccm::load_document(file);
  if (!document) return std::unexpected(document.error());
  return read_agent_config(std::move(*document), places);
}

std::expected<AgentConfig, ccm::ConfigProblems> read_agent_config(ccm::Document document, const AgentPlaces& places) {
  ccm::ConfigProblems& problems = document.problems;
  ConfigObject root(document.root.get(), "", problems);
  AgentConfig config;
  config.places = places;
  config.pair = ccm::read_pair_config(root);
  config.state_dir = root.text("state_dir");
  config.heartbeat = read_heartbeat(root);
  static constexpr std::array<std::string_view, 4> kArbiters{"none", "mailbox", "pacemaker", "corosync"};
  const std::size_t problems_before = problems.lines().size();
  config.arbiter = root.choice<ArbiterKind>("arbiter", kArbiters);
  const bool arbiter_known = problems.lines().size() == problems_before;
  config.pacemaker = read_pacemaker(root);
  config.corosync = read_corosync(root);
  config.alerts = read_alerts(root);
  config.fencing = read_fencing(root, config.pair, places);
  config.takeover = read_takeover(root);
  config.lease = read_lease(root, config.arbiter, config.takeover.silence);
  config.giveback = read_giveback(root);
  ConfigObject shutdown = root.object("shutdown", false);
  config.hand_over_at_shutdown = shutdown.boolean("hand_over");
  shutdown.finish();
  ConfigObject records = root.object("records", false);
  config.record_file_bytes = records.integer<std::uint64_t>("file_bytes");
  records.finish();
  config.pools = read_pools(root, config.pair, places);
  complete_scsi_fencing(root, config);
  // hapaird ignores these two sections, so that an error in them cannot stop a pool.
  root.leave("dashboard");
  root.leave("drills");
  root.finish();
  check_times(config, problems);
  check_folders(root, config);
  if (arbiter_known) check_permits(root, config);  // skipped if the arbiter is invalid
  check_pacemaker(root, config);
  check_container_promise(root, config);
  if (has_drbd_pool(config.pools)) check_pair_can_replicate(root, config);
  // Sort last, because problems name a device by its index in the file.
  order_by_level(config.fencing.devices);
  if (!problems.empty()) return std::unexpected(problems);
  config.source = problems.source();
  config.document = std::move(document.root);
  config.shared_file = !document.nodes.empty();
  return config;
}

std::vector<std::string> deciding_disks(const ccm::PairConfig& pair) {
  std::vector<std::string> disks;
  for (const ccm::NetworkConfig& network : pair.networks) {
    if (!network.device.empty()) disks.push_back(network.device);
  }
  if (!disks.empty()) disks.resize(disks.size() >= 3 ? 3 : 1);
  return disks;
}

}  // namespace hapair::agent
