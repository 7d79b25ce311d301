#include "agent/tools/cli/setup/check_command.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "agent/base/os/folders.h"
#include "agent/config/dashboard_config.h"
#include "agent/config/drill_config.h"
#include "agent/config/lease_times.h"
#include "agent/config/programs_missing.h"
#include "agent/config/stop_times.h"
#include "agent/rules/config_rules.h"
#include "agent/tools/cli/setup/fence_check.h"
#include "agent/tools/cli/setup/network_managers.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/pair_check.h"
#include "agent/tools/cli/setup/pool_checks.h"
#include "agent/tools/cli/setup/quorum_check.h"
#include "agent/tools/cli/setup/reservation_check.h"
#include "agent/tools/cli/setup/value_check.h"
#include "agent/tools/cli/witness/witness_login.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/forecast_text.h"
#include "agent/tools/render/watchdog_text.h"
#include "agent/types/access_change.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/escape.h"
#include "ccm/watchdog/configured_watchdog.h"

namespace hapair::cli {
namespace {

// Inspects the watchdog's device file. If that does not exist yet, infers the kind from its path.
std::optional<ccm::WatchdogKind> watchdog_kind_of(const agent::AgentConfig& config) {
  if (!config.pair.watchdog) return std::nullopt;
  if (const auto found = ccm::watchdog_kind_at(config.pair.watchdog->device)) return found;
  return config.pair.watchdog->names_container() ? ccm::WatchdogKind::container : ccm::WatchdogKind::machine;
}

std::string watchdog_limits_text(const agent::AgentConfig& config, const std::string& file, const Style& style) {
  if (watchdog_kind_of(config) != ccm::WatchdogKind::container) return "";
  const ccm::WatchdogConfig& watchdog = *config.pair.watchdog;
  return container_watchdog_text(watchdog.device, watchdog.container_covers_pools ? file : "", style);
}

// A container must not use the host's boot ID, or the partner could not detect that the container has restarted.
void check_boot_id(const agent::AgentConfig& config, std::vector<std::string>& problems) {
  if (watchdog_kind_of(config) != ccm::WatchdogKind::container || config.pair.boot_id_file != ccm::kKernelsBootId)
    return;
  problems.push_back(config.source.place("boot_id_file") +
                     ": boot_id_file is the host kernel's boot ID, which does not change when this container restarts; "
                     "use /run/hapair-boot-id, which hapair-node-init creates at each start");
}

void add_watchdog_json(const agent::AgentConfig& config, Json& json) {
  const auto kind = watchdog_kind_of(config);
  if (!kind) return;
  const bool container = *kind == ccm::WatchdogKind::container;
  json["watchdog"] = {{"kind", container ? "container" : "machine"},
                      {"fit_for_leases", !container || config.pair.watchdog->container_covers_pools},
                      {"not_covered", container ? container_watchdog_limits() : std::vector<std::string_view>{}}};
}

std::optional<agent::LeaseGain> lease_gain_of(const agent::AgentConfig& config) {
  if (!config.pair.watchdog) return std::nullopt;
  return agent::lease_gain(config, shortest_watchdog_timeout(config.pair.watchdog->device));
}

// Possibly temporary problems of the running node, and allowed settings that deserve a warning.
std::vector<std::string> warnings_of(const agent::AgentConfig& config, const QuorumCheck& quorum,
                                     const CheckFindings& found) {
  std::vector<std::string> warnings = found.warnings;
  const auto& watchdog = config.pair.watchdog;
  if (watchdog && !watchdog->names_container() && ::access(watchdog->device.c_str(), F_OK) != 0) {
    warnings.push_back(
        fmt::format("the watchdog {} does not exist, so leases are unavailable. Load its driver with modprobe, at each "
                    "boot, or correct ccm.watchdog.device. Proxmox VE blacklists the drivers, and its watchdog-mux "
                    "takes the device. softdog is not enough, because it fails with the kernel",
                    watchdog->device));
  }
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    if (network.device.empty() || ::access(network.device.c_str(), F_OK) == 0) continue;
    if (const auto witness = witness_disk_at(network.device)) {
      if (pending_witness_logins(config.pair).empty())
        warnings.push_back(
            fmt::format("the witness {0} does not offer its disk, so there are no leases. Switch it on, "
                        "or run: hapair witness add {0}",
                        witness->address));
      continue;
    }
    warnings.push_back(
        fmt::format("the mailbox disk {0} does not exist, so it carries no heartbeats{1}. Connect it, or correct "
                    "ccm.mailbox_disks. Prepare a new disk once for both nodes: hapair mailbox init {0}",
                    network.device, config.arbiter == agent::ArbiterKind::mailbox ? " or leases" : ""));
  }
  if (std::string quorums = quorum_warning(quorum); !quorums.empty()) warnings.push_back(std::move(quorums));
  std::ranges::move(agent::short_stop_bounds(config), std::back_inserter(warnings));
  return warnings;
}

// hapaird does not read these.
std::vector<std::string> other_sections_problems(const ccm::Document& document) {
  std::vector<std::string> problems;
  const auto add = [&problems](const auto& read) {
    for (const std::string& line : read ? std::vector<std::string>() : read.error().lines()) {
      if (std::ranges::count(problems, line) == 0) problems.push_back(line);
    }
  };
  add(agent::read_dashboard_config(document));
  add(agent::read_drill_config(document));
  return problems;
}

std::string verdict_text(const std::string& file, const std::vector<std::string>& warnings, const Style& style) {
  if (warnings.empty()) return file + ": ok\n";
  std::string text = file + ": ok, with warnings\n";
  for (const std::string& warning : warnings) {
    text += "  " + toned(wrapped(warning, 2, style.width), Tone::bad, style) + "\n";
  }
  return text + "\n";
}

std::string access_text(const std::vector<std::string>& access, const Style& style) {
  std::string text = access.empty() ? "" : "\nAccess:\n";
  for (const std::string& line : access) text += "  " + wrapped(escaped(line), 2, style.width) + "\n";
  return text;
}

std::string reservations_text(const ReservationCheck& look) {
  if (look.disks + look.pools == 0) return "";
  const std::string disks = look.pools > 0
                                ? "The pools' reserved disks"
                                : std::to_string(look.disks) + (look.disks == 1 ? " reserved disk" : " reserved disks");
  return look.asked ? disks + ": this node can reserve them\n" : disks + ": not checked; run as root\n";
}

}  // namespace

bool has_state_file(const agent::AgentConfig& config) { return path_exists(config.state_dir + "/state"); }

NodeCheck check_node(const agent::AgentConfig& config, const NodeCheckOptions& options) {
  NodeCheck check;
  auto& [problems, warnings, access] = check.found;
  const auto id = ccm::load_boot_id(config.pair.boot_id_file);
  if (!id) problems.push_back(config.source.place("boot_id_file") + ": " + id.error());
  if (id && key_problems(config).empty()) check.reservations = inspect_reservations(config);
  for (const std::string& problem : check.reservations.problems)
    problems.push_back(config.source.file() + ": " + problem);
  check_boot_id(config, problems);
  for (const agent::Exposure& each : agent::exposures_of(config))
    problems.push_back(config.source.file() + ": " + each.text + "; " + each.remedy);
  // Only a pair of an earlier release may have pools without a list of clients.
  if (!options.pair_existed && !has_state_file(config)) {
    for (const std::string& refusal : agent::access_change({}, config.pools).refusals)
      problems.push_back(config.source.file() + ": " + refusal);
  }
  const agent::ToolReports reports = agent::ask_tools(agent::usages_in(config.pools));
  agent::RuleOptions rule_options{ReviewDepth::node, reports.members, options.expected_files};
  rule_options.repairs = options.repairs;
  rule_options.caches = reports;
  // hapaird may hang, so it is asked only if its answer matters.
  if (!agent::find_served_storage(config.pools, reports.members).outside.empty())
    rule_options.active_pools = served_pools(config);
  agent::RuleFindings rules = agent::check_rules(config, rule_options);
  check.shared_disks = std::move(rules.storage.shared_disks);
  for (CheckFindings more :
       {check_fence_devices(config), CheckFindings{agent::programs_missing(config), check.reservations.warnings},
        std::move(rules.found), check_resources(config, !options.only_problems),
        options.only_problems ? CheckFindings() : check_readiness(config), check_storage(config, reports),
        check_network_managers(config), compare_sections(config),
        CheckFindings{other_sections_problems(
                          {std::make_shared<nlohmann::json>(*config.document), ccm::ConfigProblems(config.source)}),
                      {}}}) {
    std::ranges::move(more.problems, std::back_inserter(problems));
    std::ranges::move(more.warnings, std::back_inserter(warnings));
    std::ranges::move(more.access, std::back_inserter(access));
  }
  return check;
}

Exit check(const Common& common, const std::string& file) {
  std::vector<std::string> problems;
  ReservationCheck reservations;
  CheckFindings found;
  const Style style = style_of_terminal();
  const auto config = agent::load_agent_config(file);
  if (config) {
    problems = key_problems(*config);
    NodeCheck node = check_node(*config);
    reservations = std::move(node.reservations);
    found = std::move(node.found);
    std::ranges::move(found.problems, std::back_inserter(problems));
    // The partner's file may be checked here on purpose, but the daemons must not load it.
    if (std::string wrong = describes_partner(*config); !wrong.empty())
      (file == common.config ? problems : found.warnings).push_back(std::move(wrong));
  } else {
    problems = config.error().lines();
    std::ranges::move(key_problems_of_refused(file), std::back_inserter(problems));
    const auto document = ccm::load_document(file);
    for (const std::string& line : document ? other_sections_problems(*document) : std::vector<std::string>()) {
      if (std::ranges::count(problems, line) == 0) problems.push_back(line);
    }
  }
  if (common.json) {
    Json json{{"file", file}, {"ok", problems.empty()}, {"problems", problems}};
    if (problems.empty()) json["key_fingerprint"] = key_fingerprint(config->pair.key_file);
    json["reserved_disks"] = {
        {"count", reservations.disks}, {"followed_pools", reservations.pools}, {"asked", reservations.asked}};
    if (problems.empty()) {
      const auto quorum = check_quorum(*config);
      json["warnings"] = warnings_of(*config, quorum, found);
      json["access"] = found.access;
      add_watchdog_json(*config, json);
      json.update(forecast_json(*config));
      json["setup"] = setup_json(*config);
      json["lease_gain"] = lease_gain_json(lease_gain_of(*config));
      json.update(quorum_json(quorum));
    }
    print_json(json);
  } else if (problems.empty()) {
    const auto quorum = check_quorum(*config);
    print(verdict_text(file, warnings_of(*config, quorum, found), style) +
          "Key fingerprint: " + key_fingerprint(config->pair.key_file) + ". Verify that it matches on the partner.\n" +
          (config->fencing.devices.empty() ? "" : "The fence devices were not contacted. Run: hapair fence test\n") +
          reservations_text(reservations) + setup_text(*config, style) + access_text(found.access, style) +
          watchdog_limits_text(*config, file, style) + forecast_text(*config, style) +
          lease_gain_text(lease_gain_of(*config), style) + quorum_text(quorum, style));
  }
  for (const std::string& problem : problems) print_error(problem);
  return problems.empty() ? Exit::ok : Exit::configuration;
}

}  // namespace hapair::cli
