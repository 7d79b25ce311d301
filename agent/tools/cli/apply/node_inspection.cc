#include "agent/tools/cli/apply/node_inspection.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <iterator>
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/config/reload_rules.h"
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/transitions.h"
#include "agent/health/finding.h"
#include "agent/health/hold_list.h"
#include "agent/health/readiness/readiness_call.h"
#include "agent/rules/change_rules.h"
#include "agent/rules/config_rules.h"
#include "agent/rules/fence_option_rules.h"
#include "agent/tools/cli/apply/config_text.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/apply/disk_evidence.h"
#include "agent/tools/cli/apply/initramfs.h"
#include "agent/tools/cli/apply/missing_files.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/apply/pair_lock.h"
#include "agent/tools/cli/apply/shared_mailboxes.h"
#include "agent/tools/cli/setup/check_command.h"
#include "agent/tools/cli/setup/value_check.h"
#include "agent/tools/cli/witness/witness_login.h"
#include "agent/types/pool_usages.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/version/version.h"

namespace hapair::cli {
namespace {

// Null if the configuration has no such pool.
nlohmann::json pool_document(const agent::AgentConfig& config, const PoolName& name) {
  const auto pool = std::ranges::find(config.pools, name, &agent::PoolConfig::name);
  if (pool == config.pools.end()) return {};
  return config.document->at("pools").at(static_cast<std::size_t>(pool - config.pools.begin()));
}

void plan_pool_changes(const agent::AgentConfig& active, const agent::AgentConfig& next,
                       const control::v1::StatusReply& status, NodePlan& plan) {
  for (const agent::PoolConfig& pool : active.pools) {
    const nlohmann::json wanted = pool_document(next, pool.name);
    if (wanted == pool_document(active, pool.name)) continue;
    plan.changes.push_back((wanted.is_null() ? "stop and remove " : "change ") + pool.name.text());
    if (wanted.is_null()) plan.removed_pools.push_back(pool.name.text());
    plan.changed_pools_served += static_cast<int>(std::ranges::count_if(status.pools(), [&pool](const auto& each) {
      return each.name() == pool.name.view() && each.state() == agent::PoolState::serving;
    }));
  }
  for (const agent::PoolConfig& pool : next.pools) {
    if (pool_document(active, pool.name).is_null()) plan.changes.push_back("add " + pool.name.text());
  }
}

// A hold belongs to a pool's name, so a renamed pool would lose it.
void plan_holds(const agent::AgentConfig& active, const agent::AgentConfig& next,
                const control::v1::StatusReply& status, NodePlan& plan) {
  const bool adds =
      std::ranges::any_of(next.pools, [&](const auto& pool) { return pool_document(active, pool.name).is_null(); });
  if (adds &&
      std::ranges::count(status.health().holds(), agent::HoldCause::pair_stop, agent::cause_of<control::v1::Hold>) > 0)
    plan.ignored_hold = "the pair is stopped, and the new pool would start";
  for (const auto& pool : status.pools()) {
    if (std::ranges::count(plan.removed_pools, pool.name()) == 0) continue;
    if (pool.maintenance()) plan.ignored_hold = pool.name() + " is in maintenance, and would be stopped";
    if (pool.stopped() && adds) plan.ignored_hold = pool.name() + " is held stopped, and would start under a new name";
  }
}

void plan_key_changes(const agent::AgentConfig& active, const agent::AgentConfig& next, NodePlan& plan) {
  constexpr std::array<std::string_view, 7> kFixed{"pair",         "node",     "partner",  "run_dir",
                                                   "boot_id_file", "key_file", "state_dir"};
  std::vector<std::string> keys;
  for (const nlohmann::json& edit : nlohmann::json::diff(*active.document, *next.document)) {
    const std::string path = edit.at("path").get<std::string>().substr(1);
    const std::string key = path.substr(0, path.find('/'));
    if (key != "pools" && std::ranges::count(keys, key) == 0) keys.push_back(key);
  }
  for (const std::string& key : keys) {
    if (std::ranges::count(kFixed, key) > 0)
      plan.problems.push_back(next.source.remark(
          key, "this cannot change while the daemons run; first run on both nodes: systemctl stop hapaird ccmd"));
    if (key == "dashboard")
      plan.warnings.emplace_back("for the dashboard, run: systemctl try-restart hapair-dashboard");
  }
  if (!keys.empty()) plan.changes.push_back("change " + joined(keys));
}

bool uses_another_key(const control::v1::StatusReply& status) {
  return std::ranges::any_of(status.health().findings(), [&status](const auto& finding) {
    return finding.node() == status.node() && agent::has_code(finding, "key-replaced");
  });
}

void plan_key(const Delivery& delivery, const agent::AgentConfig& next, bool running, NodePlan& plan) {
  const std::string& file = next.pair.key_file;
  if (key_file_fingerprint(file) == delivery.key_fingerprint) return;
  plan.needs_key = true;
  if (::access(file.c_str(), F_OK) != 0 || (delivery.replaces_server && !running)) return;
  const auto keys = ccm::load_keys(file);
  plan.problems.push_back(
      !keys ? keys.error()
            : file +
                  " is another key. Finish any hapair key rotate. If one node is new, stop its daemons and run "
                  "hapair join on the node that has served the pools");
}

// Shows whether the command has reached the right machine.
void check_link_addresses(const agent::AgentConfig& next, NodePlan& plan) {
  const std::vector<std::string> missing = missing_link_addresses(next, own_addresses());
  const bool none = missing.size() == link_addresses(next).size();
  for (const std::string& address : missing) {
    (none ? plan.problems : plan.warnings)
        .push_back(fmt::format("no interface has {}'s link address {}; configure it, or correct the file",
                               next.pair.node.view(), address));
  }
}

// What hapaird runs with, or else what it would start with. Empty on a new node.
std::optional<agent::AgentConfig> previous_config(const Common& common, const NodePlan& plan) {
  if (plan.activation != Activation::start) return active_config(common, "hapaird");
  auto installed = agent::load_agent_config(common.config);
  return installed ? std::optional(std::move(*installed)) : std::nullopt;
}

// After an edit, the file of a node that does not run may have a new disk already.
void plan_shared_disks(const std::vector<agent::ServedStorage::SharedDisk>& disks, const agent::AgentConfig& next,
                       const std::optional<agent::AgentConfig>& previous, NodePlan& plan) {
  const agent::Usages used =
      previous && plan.activation != Activation::start ? agent::usages_in(previous->pools) : agent::Usages();
  plan.shared_disks = see_shared_disks(disks, next.pools, used);
}

void check_delivery(const Common& common, const Delivery& delivery, const agent::AgentConfig& next, NodePlan& plan) {
  for (const std::string& file : agent::missing_password_files(next)) {
    if (delivery.secrets.contains(file)) plan.needs_secrets.push_back(file);
  }
  const agent::Repairs repairs = delivery.repair ? agent::Repairs::requested : agent::Repairs::by_option;
  NodeCheck checked = check_node(next, {.expected_files = plan.needs_secrets,
                                        .repairs = repairs,
                                        .pair_existed = delivery.replaces_server || delivery.restores});
  const auto previous = previous_config(common, plan);
  plan_shared_disks(checked.shared_disks, next, previous, plan);
  if (previous) {
    agent::ChangeFindings change = agent::check_change(*previous, next);
    std::ranges::move(change.problems, std::back_inserter(plan.problems));
    plan.notes = std::move(change.notes);
  }
  CheckFindings& found = checked.found;
  std::ranges::move(found.problems, std::back_inserter(plan.problems));
  std::ranges::move(found.warnings, std::back_inserter(plan.warnings));
  if (const std::set<std::string> packages = missing_packages(next.pools); !packages.empty())
    plan.problems.push_back("packages are missing; run there: apt install " + joined(packages, " "));
  check_link_addresses(next, plan);
}

}  // namespace

NodeIdentity identify_node(const Common& common) {
  NodeIdentity identity;
  identity.changing = PairLock::is_taken_here(common);  // first, so that a finished change shows in the rest
  identity.file_fingerprint = ccm::fingerprint_of_file(common.config);
  if (identity.file_fingerprint.empty()) return identity;
  if (const OptionalStatus status = optional_status(common)) {
    identity.running = true;
    for (const auto& pool : status->pools()) identity.pools.push_back(pool.name());
  }
  const auto document = ccm::load_document(common.config);
  if (!document) return identity;
  const auto name = [&root = *document->root](const char* key) {
    return root.contains(key) && root[key].is_string() ? root[key].get<std::string>() : "";
  };
  identity.pair = name("pair");
  identity.node = name("node");
  const std::string text = read_file(common.config, ccm::kMaxConfigBytes).value_or("");
  if (parse_config_text(text).is_discarded()) return identity;
  ConfigText file(document->nodes.empty() ? text : file_of_node(text, identity.node, *document->root));
  file.erase({"pools"});
  identity.own_text = file.text();
  return identity;
}

void plan_activation(const Common& common, const agent::AgentConfig& next, NodePlan& plan) {
  const OptionalStatus status =
      ::access(common.config.c_str(), F_OK) == 0 ? optional_status(common) : std::unexpected("");
  const auto active = active_config(common, "hapaird");
  const auto in_ccmd = active_config(common, "ccmd");
  const bool ccmd_differs =
      !in_ccmd || ccm::fingerprint_of_settings(*in_ccmd->document) != ccm::fingerprint_of_settings(*next.document);
  if (!status && !systemctl({"is-active", "--quiet", "hapaird.service"})) {
    plan.activation = Activation::start;
    plan.links_change = in_ccmd && ccmd_differs;
    return;
  }
  if (!status || !active) {
    plan.problems.push_back("hapaird is running, but does not answer for " + common.config +
                            "; wait for its start, or run: systemctl stop hapaird ccmd");
    return;
  }
  // The plan rests on the codes of findings, which differ between releases.
  if (status->version() != version()) {
    plan.problems.push_back("hapaird still runs hapair " + status->version() + "; run: hapair restart");
    return;
  }
  plan_key_changes(*active, next, plan);
  plan_pool_changes(*active, next, *status, plan);
  plan_holds(*active, next, *status, plan);
  const agent::ConfigChange change = agent::change_between(*active, next);
  if (change.forbidden) plan.problems.push_back(change.by_restart.back());
  // An adopted ccmd may have no accepted copy. It then has the settings that hapaird started with.
  plan.links_change =
      in_ccmd ? ccmd_differs
              : ccm::fingerprint_of_settings(*active->document) != ccm::fingerprint_of_settings(*next.document);
  plan.held = agent::held_by_apply(*status);
  if (const auto* hold = agent::outdated_file_hold(status->health())) plan.outdated_node = hold->subject();
  if (!change.at_once.empty()) plan.activation = Activation::reload;
  if (!change.by_restart.empty() || plan.links_change || uses_another_key(*status) || !status->ccm().running())
    plan.activation = Activation::restart;
}

void tolerate_active_problems(const Common& common, bool for_new_node, NodePlan& plan) {
  const auto active = plan.problems.empty() ? std::nullopt : active_config(common, "hapaird");
  if (!active) return;
  const NodeCheckOptions options{.only_problems = true, .repairs = agent::Repairs::by_option};
  const std::vector<std::string> known = for_new_node ? agent::problems_beside_storage(agent::check_rules(*active, {}))
                                                      : check_node(*active, options).found.problems;
  std::vector<std::string> fresh = agent::new_problems(known, plan.problems);
  std::ranges::move(agent::new_problems(fresh, plan.problems), std::back_inserter(plan.warnings));
  plan.problems = std::move(fresh);
}

NodePlan plan_node(const Common& common, const Delivery& delivery, const StagedConfig& staged) {
  NodePlan plan;
  const agent::AgentConfig& next = *staged.config();
  plan_activation(common, next, plan);
  plan_key(delivery, next, plan.activation != Activation::start, plan);
  check_delivery(common, delivery, next, plan);
  plan_missing_files(delivery, plan);
  for (const PreparationStep& step : pending_preparation(next.pair, next.pools)) plan.preparation.push_back(step.what);
  const auto record = read_file(applied_record(common), 1024);
  plan.was_applied = record.has_value();
  const bool same_text = read_file(common.config, ccm::kMaxConfigBytes) == delivery.text;
  plan.writes_file = !same_text;
  plan.edited = record && !same_text && !delivery.file_fingerprint.empty() && *record != delivery.file_fingerprint;
  plan.records_file = record != ccm::fingerprint_of_file(common.config) ||
                      read_file(node_name_file(common), 1024) != delivery.node + "\n";
  plan.has_state = has_state_file(next);
  plan.new_mailbox_disks = new_mailbox_disks(common, next);
  plan.witness_logins = pending_witness_logins(next.pair, delivery.needs_witness);
  plan.has_former_witness = !former_witnesses(next.pair).empty();
  if (!plan.witness_logins.empty() && agent::program_named("iscsiadm").empty())
    plan.problems.emplace_back("the login to the witness needs iscsiadm; run: apt install open-iscsi");
  for (const std::string& disk : plan.new_mailbox_disks) {
    if (!path_exists(disk) && std::ranges::count(plan.witness_logins, disk) == 0)
      plan.absent_mailbox_disks.push_back(disk);
  }
  plan.has_initramfs_hook = has_initramfs_hook();
  plan.shows_sharing = true;
  plan.doubtful_mailboxes = doubtful_mailboxes(common, next);
  plan.initramfs = initramfs_is_stale(next, plan.needs_key);
  plan.problems = staged.shown(std::move(plan.problems));
  plan.warnings = staged.shown(std::move(plan.warnings));
  return plan;
}

std::vector<std::string> unready_changed_pools(const Common& common, const agent::AgentConfig& next, bool prepared) {
  const auto active = active_config(common, "hapaird");
  std::vector<std::string> reasons;
  for (const agent::PoolConfig& pool : next.pools) {
    std::vector<agent::Need> needs = agent::needs_of(pool);
    // A later layer hides these from the readiness checks.
    for (const std::string& path : agent::plain_disks(pool)) {
      if (std::ranges::count(needs, path, &agent::Need::name) == 0) needs.push_back({agent::Need::Kind::disk, path});
    }
    const bool unchanged = active && pool_document(*active, pool.name) == pool_document(next, pool.name);
    if (unchanged || needs.empty() || next.places.daemon_program.empty()) continue;
    for (const agent::ReadinessGap& gap :
         agent::readiness_in(agent::run_to_end(agent::readiness_call(next.places.daemon_program, needs))).gaps) {
      if (gap.blocks && (prepared || gap.command != agent::kPrepareCommand))
        reasons.push_back(pool.name.text() + " could not start: " + gap.text);
    }
  }
  return reasons;
}

// A disk that was in use is never initialized here, because that would erase its record of the pools' owners.
std::vector<std::string> new_mailbox_disks(const Common& common, const agent::AgentConfig& next) {
  const auto active = active_config(common, "hapaird");
  std::vector<std::string> disks;
  for (const ccm::NetworkConfig& network : next.pair.networks) {
    const bool is_new =
        active ? std::ranges::count(active->pair.networks, network.device, &ccm::NetworkConfig::device) == 0
               : !has_state_file(next);
    if (!network.device.empty() && is_new) disks.push_back(network.device);
  }
  return disks;
}

}  // namespace hapair::cli
