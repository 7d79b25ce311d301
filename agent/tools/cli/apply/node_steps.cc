#include "agent/tools/cli/apply/node_steps.h"

#include <sys/stat.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <iterator>
#include "agent/base/os/folders.h"
#include "agent/core/model/hold_cause.h"
#include "agent/health/hold_list.h"
#include "agent/storage/disk_names.h"
#include "agent/tools/cli/apply/backup_collection.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/apply/initramfs.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/node_growth.h"
#include "agent/tools/cli/apply/node_inspection.h"
#include "agent/tools/cli/apply/node_restore.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/apply/share_commands.h"
#include "agent/tools/cli/apply/shared_mailboxes.h"
#include "agent/tools/cli/mailbox/mailbox_disk.h"
#include "agent/tools/cli/witness/witness_login.h"
#include "agent/types/job/job_recipe.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/join.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {
namespace {

using StepResult = std::expected<void, std::string>;

StepResult as_step_result(const std::expected<void, Failure>& result) {
  return result ? StepResult() : std::unexpected(result.error().text);
}

StepResult record_file(const Common& common) {
  return replace_file(applied_record(common), ccm::fingerprint_of_file(common.config), Durability::on_disk);
}

StepResult carry_out_all(const Steps& steps) {
  for (const PreparationStep& each : steps) {
    if (auto done = carry_out(each); !done) return done;
  }
  return {};
}

StepResult prepare(const agent::AgentConfig& config) {
  return carry_out_all(pending_preparation(config.pair, config.pools));
}

// The configuration comes last, because its presence lets the daemons start at a boot.
StepResult install_files(const Common& common, const Delivery& delivery, const agent::AgentConfig& config) {
  if (ccm::fingerprint_of_file(common.config) != delivery.file_fingerprint)
    return std::unexpected(common.config + " was changed meanwhile");
  for (const auto& [path, content] : delivery.secrets) {
    if (auto done = install_file(path, content, 0600); !done) return done;
  }
  if (!delivery.key.empty()) {
    if (auto done = install_file(config.pair.key_file, delivery.key, 0600); !done) return done;
    if (auto done = prepare(config); !done) return done;  // what is derived from the key
  }
  if (auto done = install_file(node_name_file(common), delivery.node + "\n", 0644); !done) return done;
  if (const auto given = delivery.attributes.find(kConfigurationAttributes);
      given != delivery.attributes.end() && !path_exists(common.config)) {
    FileAttributes attributes = given->second;
    attributes.mode &= has_password(delivery.text) ? 0640U : 0644U;
    if (auto done = create_file(common.config, delivery.text, attributes); !done) return done;
  }
  const bool gets_password =
      has_password(delivery.text) && !has_password(read_file(common.config, ccm::kMaxConfigBytes).value_or("{}"));
  if (auto done = install_file(common.config, delivery.text, gets_password ? 0600 : delivery.mode); !done) return done;
  return record_file(common);
}

StepResult restore_previous_file(const Common& common) {
  const std::string backup = common.config + "~";
  struct stat info{};
  const auto previous = read_file(backup, ccm::kMaxConfigBytes);
  if (!previous || ::stat(backup.c_str(), &info) != 0) return std::unexpected(backup + " cannot be read");
  if (auto done = install_file(common.config, *previous, info.st_mode & 0777U); !done) return done;
  return record_file(common);
}

StepResult start_daemons(const Common& common) {
  if (auto done = systemctl({"enable", "ccmd.service", "hapaird.service", "hapair-storage-stopping.service",
                             "hapair-shutting-down.service"});
      !done)
    return as_step_result(done);
  // A ccmd that already runs may have other settings or another key.
  if (auto done = systemctl({"restart", "ccmd.service"}); !done) return as_step_result(done);
  if (auto done = systemctl({"start", "hapaird.service", "hapair-storage-stopping.service"}); !done)
    return as_step_result(done);
  // If pools were left running, hapaird starts with their old settings, and then reloads.
  const auto outcome = wait_for_reload(common);
  if (!outcome) return std::unexpected(outcome.error().text);
  return outcome->refused().empty() ? StepResult() : std::unexpected(outcome->refused());
}

StepResult activate_node(const Common& common, const Delivery& delivery, const agent::AgentConfig& config) {
  if (read_file(common.config, ccm::kMaxConfigBytes) != delivery.text)
    return std::unexpected(common.config + " was changed meanwhile");
  NodePlan plan;
  plan_activation(common, config, plan);
  if (!plan.problems.empty()) return std::unexpected(plan.problems.front());
  if (plan.activation == Activation::none) return {};
  if (plan.activation == Activation::start) return start_daemons(common);
  if (plan.activation == Activation::restart) return as_step_result(restart_daemons(common, !delivery.links_change));
  const auto outcome = request_reload(common);
  if (!outcome) return std::unexpected(outcome.error().text);
  if (outcome->accepted) return {};
  if (outcome->partly_applied || !delivery.restore_if_rejected) return std::unexpected(outcome->reason);
  return std::unexpected(outcome->reason + (restore_previous_file(common) ? "; the previous file was restored" : ""));
}

StepResult send_command(const Common& common, const control::v1::Request& request) {
  const auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error().text);
  return reply->command().accepted() ? StepResult() : std::unexpected(reply->command().reason());
}

// An operator's own hold is left as it is.
StepResult set_takeover_hold(const Common& common, bool hold) {
  const OptionalStatus status = optional_status(common);
  if (!status) return std::unexpected(status.error());
  const auto found = std::ranges::find(status->inhibitions(), "takeover", &control::v1::InhibitionStatus::what);
  const bool disabled = found != status->inhibitions().end();
  if (hold && disabled && found->has_left_ns())
    return std::unexpected(
        "it is disabled with a time limit, which could expire while the nodes have no contact; run "
        "there: hapair enable takeover");
  control::v1::Request request;
  if (hold && !disabled) {
    request.mutable_inhibit()->set_what("takeover");
    agent::set_cause(*request.mutable_inhibit(), agent::HoldCause::apply);
  } else if (!hold && disabled && agent::cause_of(*found) == agent::HoldCause::apply) {
    request.mutable_allow()->set_what("takeover");
  } else {
    return {};
  }
  return send_command(common, request);
}

// A standby that an operator had set remains afterwards.
StepResult set_partner_hold(const Common& common, bool hold) {
  const OptionalStatus status = optional_status(common);
  if (!status) return std::unexpected(status.error());
  const control::v1::Hold* outdated = agent::outdated_file_hold(status->health());
  if ((outdated != nullptr) == hold) return {};
  const std::string node = hold ? status->partner() : outdated->subject();
  const bool by_operator = hold ? std::ranges::count(status->standby(), node) > 0
                                : agent::cause_of(*outdated) == agent::HoldCause::outdated_in_standby;
  control::v1::Request request;
  control::v1::OperationRequest& operation = *request.mutable_operation();
  operation.set_action(hold || by_operator ? "standby-on" : "standby-off");
  operation.set_node(node);
  operation.set_ignore_vetoes(!hold);
  if (hold)
    agent::set_cause(operation, by_operator ? agent::HoldCause::outdated_in_standby : agent::HoldCause::outdated_file);
  if (auto sent = send_command(common, request); !sent || !hold) return sent;
  return as_step_result(wait_for_stored_standby(common));
}

StepResult initialize_mailboxes(const Common& common, const agent::AgentConfig& config) {
  for (const std::string& device : new_mailbox_disks(common, config)) {
    if (witness_disk_at(device) && !path_exists(device)) continue;  // --force has skipped the login
    const auto made = make_mailbox_area(device, {config.pair.pair, config.pair.node, config.pair.partner}, false);
    if (!made) return std::unexpected(made.error());
  }
  return {};
}

StepResult log_in_to_witnesses(const Delivery& delivery, const agent::AgentConfig& config) {
  for (const WitnessDisk& disk : witness_disks_of(config.pair)) {
    const auto secrets = delivery.witnesses.find(disk.device());
    if (secrets == delivery.witnesses.end()) continue;
    if (auto done = log_in_to_witness(config.pair, disk, secrets->second); !done) return done;
  }
  return {};
}

StepResult try_job(const Delivery& delivery, const agent::AgentConfig& config) {
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::ResourceConfig& job : pool.resources) {
      if (pool.name.view() == delivery.pool && job.parameter("timer") == delivery.timer)
        return try_destination(pool, job, delivery.creates_repository);
    }
  }
  return std::unexpected("the configuration has no job " + delivery.timer);
}

StepResult change_node(const Common& common, ApplyStep step, const Delivery& delivery,
                       const agent::AgentConfig& config) {
  switch (step) {
    case ApplyStep::prepare:
      return prepare(config);
    case ApplyStep::verify:
      if (const auto reasons = unready_changed_pools(common, config); !reasons.empty())
        return std::unexpected(joined(reasons, "; ") + ". Repair that, or add --force");
      return {};
    case ApplyStep::mailbox:
      return initialize_mailboxes(common, config);
    case ApplyStep::install:
      return install_files(common, delivery, config);
    case ApplyStep::activate:
      if (auto done = activate_node(common, delivery, config); !done) return done;
      return carry_out_all(pending_cleanup(config.pools));
    case ApplyStep::log_out_of_witness:
      return log_out_of_former_witnesses(config.pair);
    case ApplyStep::log_in_to_witness:
      return log_in_to_witnesses(delivery, config);
    case ApplyStep::try_job:
      return try_job(delivery, config);
    case ApplyStep::hold:
    case ApplyStep::release:
      return set_takeover_hold(common, step == ApplyStep::hold);
    case ApplyStep::initramfs:
      return rebuild_initramfs(config);
    case ApplyStep::hold_partner:
    case ApplyStep::release_partner:
      return set_partner_hold(common, step == ApplyStep::hold_partner);
    case ApplyStep::check_fresh:
    case ApplyStep::restore:
    case ApplyStep::plan_restore:
    case ApplyStep::collect_files:
    case ApplyStep::has_shares:
    case ApplyStep::lasting_name:
    case ApplyStep::read_mailbox_mark:
    case ApplyStep::copy_files:
    case ApplyStep::rescan:
    case ApplyStep::grow:
    case ApplyStep::identify:
    case ApplyStep::survey:
    case ApplyStep::plan:
      break;
  }
  return std::unexpected("unknown step; install the same version of hapair on both nodes");
}

std::expected<nlohmann::json, std::string> answer_request(const Common& common, const nlohmann::json& request) try {
  if (request.at("protocol") != kApplyProtocol)
    return std::unexpected("unknown request; install the same version of hapair on both nodes");
  const auto step = request.at("step").get<ApplyStep>();
  const auto delivery = request.at("delivery").get<Delivery>();
  const auto lock = step > ApplyStep::plan && step != ApplyStep::has_shares && step != ApplyStep::lasting_name
                        ? lock_configuration(common, std::chrono::seconds(delivery.lock_wait_s))
                        : Fd();
  if (!lock) return std::unexpected(lock.error());
  return run_step(common, step, delivery);
} catch (const nlohmann::json::exception&) {
  return std::unexpected("the request is incomplete; this command is only for hapair apply");
}

}  // namespace

std::expected<nlohmann::json, std::string> run_step(const Common& common, ApplyStep step, const Delivery& delivery) {
  if (!ccm::start_crypto()) return std::unexpected("cannot get random data");
  if (step == ApplyStep::identify) return identify_node(common);
  if (step == ApplyStep::survey) {
    NodeSurvey survey = survey_node();
    survey.bmc = own_bmc_address();
    return survey_to_json(survey);
  }
  const auto as_json = [](const auto& answer) -> std::expected<nlohmann::json, std::string> {
    if (!answer) return std::unexpected(answer.error());
    return nlohmann::json(*answer);
  };
  if (step == ApplyStep::rescan) return as_json(rescan_pool(common, delivery.pool));
  if (step == ApplyStep::grow) return as_json(grow_pool(common, delivery));
  if (step == ApplyStep::has_shares) return has_all_shares(common, delivery.pool, delivery.text);
  if (step == ApplyStep::lasting_name) return agent::lasting_path(delivery.text);
  if (step == ApplyStep::plan_restore) return as_json(plan_restore(common, delivery));
  if (step == ApplyStep::check_fresh || step == ApplyStep::restore || step == ApplyStep::copy_files) {
    const StepResult done = step == ApplyStep::copy_files ? create_missing_files(delivery)
                            : step == ApplyStep::restore  ? restore_files(common, delivery)
                                                          : check_restorable(common, delivery);
    if (!done) return std::unexpected(done.error());
    return nlohmann::json();
  }
  const StagedConfig staged(delivery.text, delivery.node, common.config);
  if (!staged.config()) return std::unexpected(joined(staged.config().error(), "; "));
  if (step == ApplyStep::plan) return plan_node(common, delivery, staged);
  if (step == ApplyStep::read_mailbox_mark) return as_json(mark_on_mailbox(*staged.config(), delivery.mailbox));
  if (step == ApplyStep::collect_files)
    return as_json(collect_files(*staged.config(), common.config, delivery.more_files));
  const StepResult done = change_node(common, step, delivery, *staged.config());
  if (!done) return std::unexpected(staged.shown({done.error()}).front());
  return nlohmann::json();
}

Exit serve_step(const Common& common) {
  // A step that has begun is finished even if the connection ends.
  std::signal(SIGHUP, SIG_IGN);
  const auto answer = answer_request(common, decode_message(std::string(std::istreambuf_iterator<char>(std::cin), {})));
  std::fputs(
      encode_message(answer ? nlohmann::json{{"answer", *answer}} : nlohmann::json{{"error", answer.error()}}).c_str(),
      stdout);
  return answer ? Exit::ok : Exit::failed;
}

}  // namespace hapair::cli
