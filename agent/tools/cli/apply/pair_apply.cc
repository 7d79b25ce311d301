#include "agent/tools/cli/apply/pair_apply.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <future>
#include <iterator>
#include <utility>
#include "agent/tools/cli/apply/apply_order.h"
#include "agent/tools/cli/apply/apply_report.h"
#include "agent/tools/cli/apply/missing_files.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/node_inspection.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/apply/settling.h"
#include "agent/tools/cli/apply/shared_disks.h"
#include "agent/tools/cli/apply/shared_mailboxes.h"
#include "agent/tools/cli/setup/value_check.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

constexpr const char* kNothingChanged = "Nothing was changed";

class PairApply {
 public:
  PairApply(const Common& common, const PairContact& pair, const ApplyRequest& request, const ApplyOptions& options)
      : common_(common),
        pair_(pair),
        request_(request),
        options_(options),
        nodes_{PairNode(common, pair.config.pair.node.text()), pair.partner},
        report_(common, {nodes_[0].name(), nodes_[1].name()}, options.dry_run, request.repeat_with) {}

  ApplyOutcome run() {
    if (const auto problems = plan_both(); !problems.empty()) return report_.refuse(Exit::configuration, problems);
    if (const std::string conflict = find_conflict(); !conflict.empty())
      return report_.refuse(Exit::failed, {conflict});
    std::vector<OrderedStep> steps = order_steps(plans_, common_.config, !options_.force);
    if (steps.empty() && !request_.error_if_unchanged.empty())
      return report_.refuse(Exit::failed, {request_.error_if_unchanged});
    add_outdated_hold(plans_, nodes_[kPartnerNode].name(), options_.partner_down, steps);
    std::vector<std::string> notes = request_.notes;
    for (const NodePlan& plan : plans_) {
      for (const std::string& note : plan.notes) {
        if (std::ranges::count(notes, note + ".") == 0) notes.push_back(note + ".");
      }
    }
    report_.show_plan(notes, plans_, steps);
    if (options_.dry_run) return report_.finish(std::nullopt, {});
    if (const auto done = request_.first_step ? request_.first_step() : std::expected<void, std::string>(); !done)
      return report_.refuse(Exit::configuration, {done.error()});
    if (!steps.empty()) wait_for_starts_and_stops(common_, std::bind_front(&ApplyReport::waiting_for, &report_));
    // A stop may have failed during the wait.
    if (const std::string conflict = find_conflict(); !conflict.empty())
      return report_.refuse(Exit::failed, {conflict});
    const OptionalStatus before = optional_status(common_);
    for (const OrderedStep& step : steps) {
      report_.step_begins(step);
      if (const auto done = take(step); !done) return report_.fail(step, done.error(), node_states());
      report_.step_done(step);
    }
    // The merged file replaces the copy that init wrote, which would become stale.
    const std::string copy = partner_file_of(common_, pair_.config);
    std::rename(copy.c_str(), (copy + "~").c_str());
    ::unlink(restore_marker(common_).c_str());
    const bool activated = std::ranges::count(steps, ApplyStep::activate, &OrderedStep::step) > 0;
    const OptionalStatus after = activated ? wait_until_settled(common_, options_.partner_down,
                                                                std::bind_front(&ApplyReport::waiting_for, &report_))
                                           : optional_status(common_);
    return report_.finish(after ? std::optional(after->health()) : std::nullopt,
                          activated ? new_trouble(before, after, options_.partner_down) : "");
  }

 private:
  // Returns the problems of both nodes.
  std::vector<std::string> plan_both() {
    const StagedConfig own(request_.text, nodes_[kOwnNode].name(), common_.config);
    const StagedConfig partner(request_.text, nodes_[kPartnerNode].name(), common_.config);
    if (!own.config()) return own.config().error();
    if (!partner.config()) return partner.config().error();
    const std::string& key_file = own.config()->pair.key_file;
    if (const auto keys = ccm::load_keys(key_file); !keys) return {keys.error()};
    struct stat file{};
    if (::stat(common_.config.c_str(), &file) != 0) file.st_mode = 0644;
    const bool new_password =
        has_password(request_.text) && (pair_.own.file_fingerprint.empty() || !has_password(pair_.text));
    std::vector<std::future<std::expected<NodePlan, std::string>>> answers;
    for (const std::size_t node : {kOwnNode, kPartnerNode}) {
      if (node == kPartnerNode && options_.partner_down) break;
      Delivery& delivery = deliveries_.at(node);
      delivery.node = nodes_.at(node).name();
      delivery.text = request_.text;
      delivery.mode = file.st_mode & (new_password ? 0600U : 0644U);
      if (request_.partner_file || !new_password)
        delivery.attributes[kConfigurationAttributes] = request_.partner_file.value_or(attributes_of(file));
      delivery.key_fingerprint = key_file_fingerprint(key_file);
      delivery.file_fingerprint = (node == kOwnNode ? pair_.own : pair_.theirs).file_fingerprint;
      // 0.5.0 does not take the pair's lock. A run there and this one wait for each other, so one gives up first.
      delivery.lock_wait_s = nodes_[kOwnNode].name() < nodes_[kPartnerNode].name() ? 30 : 10;
      delivery.replaces_server = request_.replaces_server;
      delivery.restores = request_.restores;
      delivery.repair = options_.repair;
      delivery.needs_witness = request_.needs_witness;
      for (const std::string& path :
           node == kOwnNode ? std::vector<std::string>() : password_files(*partner.config())) {
        if (::access(path.c_str(), R_OK) == 0) delivery.secrets[path];
      }
      if (node == kPartnerNode) delivery.offered_files = files_to_offer(*partner.config());
      // The partner checks the file while this node does.
      answers.push_back(std::async(node == kOwnNode ? std::launch::deferred : std::launch::async, &PairNode::plan,
                                   &nodes_.at(node), std::cref(delivery)));
    }
    std::vector<std::string> problems;
    for (std::size_t node = 0; node < answers.size(); ++node) {
      auto plan = answers[node].get();
      if (plan && (request_.only_removes || request_.replaces_server))
        tolerate_active_problems(common_, request_.replaces_server, *plan);
      if (plan && request_.only_removes && plan->new_mailbox_disks.empty()) plan->doubtful_mailboxes.clear();
      for (const std::string& problem : plan ? plan->problems : std::vector{plan.error()})
        problems.push_back(nodes_.at(node).name() + ": " + problem);
      if (plan) plans_.at(node) = std::move(*plan);
    }
    key_file_ = key_file;
    std::ranges::move(compare_shared_disks({nodes_[kOwnNode].name(), nodes_[kPartnerNode].name()}, plans_),
                      std::back_inserter(problems));
    return problems;
  }

  // A reload that adds or removes a pool restarts it too.
  [[nodiscard]] bool restarts_hapaird() const {
    return std::ranges::any_of(plans_, [](const NodePlan& plan) {
      return plan.activation == Activation::restart || !plan.removed_pools.empty() ||
             std::ranges::any_of(plan.changes, [](const std::string& change) { return change.starts_with("add "); });
    });
  }

  // What a node needs, and this command cannot supply.
  [[nodiscard]] std::string find_lack() const {
    for (const std::size_t node : {kOwnNode, kPartnerNode}) {
      if (const auto& absent = plans_.at(node).absent_mailbox_disks; !absent.empty())
        return fmt::format("{} does not have the mailbox disk {}; connect that disk there", nodes_.at(node).name(),
                           joined(absent));
    }
    if (request_.replaces_server && plans_[kOwnNode].has_initramfs_hook && !plans_[kPartnerNode].has_initramfs_hook)
      return "only this node has the hook for early boot; install the package hapair-initramfs on " +
             nodes_[kPartnerNode].name();
    return {};
  }

  // Why the plan may not be what the operator meant.
  [[nodiscard]] std::string find_conflict() const {
    const auto& [own, theirs] = plans_;
    const std::string& partner = nodes_[kPartnerNode].name();
    if (theirs.needs_key && theirs.activation == Activation::start && own.has_state && !request_.replaces_server)
      return partner + " lacks the key, so it seems to be a new server; run: hapair join";
    if (options_.partner_down && (own.links_change || own.held))
      return "the links cannot change while " + partner + " is down, because it could not rejoin";
    if (const auto files = delivery_of_files(theirs.missing_files); !files) return files.error();
    if (!own.witness_logins.empty() && options_.partner_down) return "a new witness needs both nodes";
    if (!own.witness_logins.empty() && !theirs.shows_sharing) return "upgrade " + partner + " before you add a witness";
    if (std::string lack = options_.force ? "" : find_lack(); !lack.empty()) return lack + ", or add --force";
    if (options_.force || request_.replaces_server) return {};
    if (std::ranges::count(plans_, nodes_[kOwnNode].name(), &NodePlan::outdated_node) > 0)
      return "this node has missed a change of the configuration; run on " + partner + ": hapair apply";
    for (const NodePlan& plan : plans_) {
      if (!plan.ignored_hold.empty()) return plan.ignored_hold + "; end that hold, or add --force";
    }
    if (const std::string obstacle = restarts_hapaird() ? obstacle_to_restart(optional_status(common_)) : "";
        !obstacle.empty())
      return "this change restarts hapaird, but " + obstacle + ". To apply it anyway, add --force";
    const std::string remedy =
        fmt::format("; run hapair apply on {} to keep its file, or add --force to replace it", partner);
    if (theirs.edited)
      return fmt::format("the file on {} was edited there since the last hapair apply{}", partner, remedy);
    for (const std::string& pool : theirs.removed_pools) {
      if (!theirs.was_applied && pool != request_.removed_pool && std::ranges::count(own.removed_pools, pool) == 0)
        return fmt::format("only {} has the pool {}, which would be stopped{}", partner, pool, remedy);
    }
    return {};
  }

  // Secrets are sent only for the step that writes them.
  [[nodiscard]] std::expected<Delivery, std::string> with_secrets(std::size_t node) const {
    Delivery delivery = deliveries_.at(node);
    delivery.secrets.clear();
    std::vector<std::pair<std::string, std::string*>> wanted;
    if (plans_.at(node).needs_key) wanted.emplace_back(key_file_, &delivery.key);
    for (const std::string& path : plans_.at(node).needs_secrets) {
      if (deliveries_.at(node).secrets.contains(path)) wanted.emplace_back(path, &delivery.secrets[path]);
    }
    for (const auto& [path, into] : wanted) {
      auto content = read_file(path, ccm::kKeyFileBytes);
      if (!content) return std::unexpected(content.error());
      *into = std::move(*content);
    }
    return delivery;
  }

  // A new node gets the key later, so it cannot derive the secrets itself.
  [[nodiscard]] std::expected<void, std::string> log_in(const PairNode& node, Delivery delivery,
                                                        const std::vector<std::string>& devices) {
    const auto keys = ccm::load_keys(key_file_);
    if (!keys) return std::unexpected(keys.error());
    for (const std::string& device : devices) {
      if (const auto disk = witness_disk_at(device)) delivery.witnesses[device] = witness_secrets(keys->storage, *disk);
    }
    const auto done = node.change(ApplyStep::log_in_to_witness, delivery);
    if (done || delivery.needs_witness) return done;
    if (!request_.replaces_server && !request_.restores) {
      return std::unexpected(fmt::format("{}. To {} it, run: hapair witness {} {}", done.error(),
                                         plans_[kOwnNode].has_state ? "replace" : "set up",
                                         plans_[kOwnNode].has_state ? "replace" : "add",
                                         witness_disk_at(devices.front()).value_or(WitnessDisk()).address));
    }
    // A witness can be replaced only while both nodes run, so a lost one must not block a new server.
    const std::string afterwards = "give the pair a new disk with hapair witness replace";
    if (!options_.force)
      return std::unexpected(done.error() + ". If it is lost, add --force, and afterwards " + afterwards);
    report_.add_note(node.name() + " runs without the witness, so " + afterwards + ".");
    return {};
  }

  std::expected<void, std::string> take(const OrderedStep& step) {
    Delivery& delivery = deliveries_.at(step.node);
    const PairNode& node = nodes_.at(step.node);
    delivery.links_change =
        std::ranges::any_of(plans_, [](const NodePlan& plan) { return plan.links_change || plan.held; });
    if (step.step == ApplyStep::release) report_.waiting_for("the nodes to connect");
    if (step.step == ApplyStep::release && !wait_until_connected(common_))
      return std::unexpected(
          "the nodes do not connect, so takeover stays disabled; check the links with hapair rails test");
    if (step.step == ApplyStep::read_mailbox_mark) {
      const StagedConfig own(request_.text, nodes_[kOwnNode].name(), common_.config);
      if (!own.config()) return std::unexpected(joined(own.config().error(), "; "));
      return compare_mailboxes(*own.config(), mailboxes_to_compare(plans_), node, delivery, options_.force);
    }
    if (step.step == ApplyStep::log_in_to_witness) return log_in(node, delivery, plans_.at(step.node).witness_logins);
    if (step.step == ApplyStep::copy_files) {
      const auto files = delivery_of_files(plans_.at(step.node).missing_files);
      return files ? node.change(step.step, *files) : std::unexpected(files.error());
    }
    if (step.step == ApplyStep::install) {
      const auto full = with_secrets(step.node);
      if (!full) return std::unexpected(full.error());
      delivery.restore_if_rejected = plans_.at(step.node).writes_file;
      return node.change(step.step, *full);
    }
    if (auto done = node.change(step.step, delivery); !done) return done;
    if (step.step != ApplyStep::activate) return {};
    const bool first = !activated_.at(1 - step.node) && plans_.at(1 - step.node).activation != Activation::none;
    activated_.at(step.node) = true;
    // A reload can restart hapaird. Let it return before the other one does the same.
    if (first && !delivery.links_change && plans_.at(1 - step.node).activation != Activation::start) {
      report_.waiting_for("the nodes to connect");
      wait_until_connected(common_, std::chrono::seconds(20));
    }
    return {};
  }

  [[nodiscard]] std::array<std::string, 2> node_states() const {
    std::array<std::string, 2> states;
    for (const std::size_t node : {kOwnNode, kPartnerNode}) {
      if (node == kPartnerNode && options_.partner_down) return {states[kOwnNode], "is down"};
      const auto now = nodes_.at(node).plan(deliveries_.at(node));
      states.at(node) = !now                                   ? "does not answer; its daemons were not stopped"
                        : now->activation == Activation::start ? "does not run hapaird"
                        : !now->problems.empty()               ? "is in an unknown state: " + now->problems.front()
                        : now->activation == Activation::none  ? "runs the new configuration"
                        : now->writes_file                     ? "runs its previous configuration"
                                           : "has the new file, but runs its previous configuration";
      if (now && now->held) states.at(node) += ", with takeover disabled";
    }
    return states;
  }

  const Common& common_;
  const PairContact& pair_;
  const ApplyRequest& request_;
  const ApplyOptions& options_;
  std::array<PairNode, 2> nodes_;
  ApplyReport report_;
  std::array<Delivery, 2> deliveries_;
  std::array<NodePlan, 2> plans_;
  std::array<bool, 2> activated_{};
  std::string key_file_;
};

std::unexpected<Failure> unchanged(Exit exit, const std::string& why) {
  return std::unexpected(Failure{exit, why + ". " + kNothingChanged});
}

std::expected<PairContact, Failure> own_contact(const Common& common, const std::string& via) {
  const auto own = PairNode(common, "").identify();
  const auto text = read_file(common.config, ccm::kMaxConfigBytes);
  if (!text)
    return unchanged(
        Exit::configuration,
        text.error() + "; run hapair init for a new pair, or hapair join on the other node of an existing one");
  auto config = agent::load_agent_config(common.config);
  if (!config) return unchanged(Exit::configuration, joined(config.error().lines(), "\n"));
  if (!own || parse_config_text(*text).is_discarded())
    return unchanged(Exit::failed, common.config + " cannot be read");
  if (const std::string wrong = describes_partner(*config); !wrong.empty())
    return unchanged(Exit::configuration, wrong);
  const std::string name = config->pair.partner.text();
  return PairContact{std::move(*config), *text, *own, PairNode(common, name, PartnerShell(common, via, name)), {}};
}

// A partner that is only cut off could still take over with its old file.
std::string why_not_down(const Common& common, const agent::AgentConfig& config) {
  if (!config.shared_file) return "--partner-down needs one file for both nodes, which hapair apply makes";
  const OptionalStatus status = wait_for_partner_down(common);
  if (!status) return status.error();
  if (status->partner_status().known_down()) return {};
  if (const std::string& evidence = status->partner_status().life_evidence(); !evidence.empty())
    return fmt::format("{} {}, so it is not down", status->partner(), evidence);
  return fmt::format(
      "{0} is {1}, and not proven to be down. If it runs, leave out "
      "--partner-down; if it has no power, first run: hapair confirm-down {0}",
      status->partner(), status->partner_status().verdict());
}

// `first` is only for reaching the partner. The file is read again once nobody else can change it.
std::expected<PairContact, Failure> locked_contact(const Common& common, const ApplyOptions& options,
                                                   const PairContact& first) {
  auto pair_lock =
      PairLock::take(common, first.config.pair.node.text(), options.partner_down ? nullptr : &first.partner);
  if (!pair_lock) return unchanged(Exit::failed, pair_lock.error());
  auto node_lock = lock_configuration(common, std::chrono::seconds(20));
  if (!node_lock) return unchanged(Exit::failed, node_lock.error());
  auto pair = own_contact(common, options.via);
  if (!pair) return pair;
  pair->theirs = pair_lock->partner();
  pair->pair_lock = std::move(*pair_lock);
  pair->node_lock = std::move(*node_lock);
  return pair;
}

}  // namespace

std::expected<PairContact, Failure> contact_pair(const Common& common, const ApplyOptions& options) {
  auto pair = own_contact(common, options.via);
  if (pair && !options.dry_run) pair = locked_contact(common, options, *pair);
  if (!pair) return pair;
  if (options.partner_down) {
    if (const std::string why = why_not_down(common, pair->config); !why.empty()) return unchanged(Exit::failed, why);
  } else if (options.dry_run) {
    auto theirs = pair->partner.identify();
    if (!theirs) return unchanged(Exit::failed, pair->partner.name() + ": " + theirs.error());
    pair->theirs = std::move(*theirs);
  }
  return pair;
}

std::string partner_file_of(const Common& common, const agent::AgentConfig& config) {
  return std::filesystem::path(common.config).replace_filename("hapair." + config.pair.partner.text() + ".json");
}

ApplyRequest merged_request(const Common& common, const PairContact& pair, const std::string& text,
                            const std::string& partner_text) {
  const auto active = pair.own.running ? active_config(common, "hapaird") : std::nullopt;
  MergedFile merged = merge_files(text, partner_text, active ? *active->document : parse_config_text(text));
  std::string note = "The two nodes' files become one.";
  if (!merged.separate_keys.empty()) note += " Each node keeps its own " + joined(merged.separate_keys) + ".";
  return {std::move(merged.text), {note}};
}

std::expected<ApplyRequest, Failure> request_for(const Common& common, const PairContact& pair,
                                                 const std::string& text) {
  const std::string& name = pair.partner.name();
  const auto refuse = [](const std::string& why) {
    return std::unexpected(Failure{Exit::failed, why + ". " + kNothingChanged});
  };
  if (!pair.theirs.pair.empty() && (pair.theirs.pair != pair.own.pair || pair.theirs.node != name))
    return refuse(
        fmt::format("the machine that answers for {} is configured as node {} of pair {}. If it is a new "
                    "server, run: hapair join",
                    name, pair.theirs.node, pair.theirs.pair));
  if (pair.config.shared_file) return ApplyRequest{text};
  std::string partner_text = pair.theirs.own_text;
  if (pair.theirs.file_fingerprint.empty())
    partner_text = read_file(partner_file_of(common, pair.config), ccm::kMaxConfigBytes).value_or("");
  if (pair.theirs.file_fingerprint.empty() && partner_text.empty())
    return refuse(name + " has no configuration; run: hapair join");
  if (parse_config_text(partner_text).is_discarded())
    return refuse("the file for " + name + " is invalid; correct it (see hapair check)");
  return merged_request(common, pair, text, partner_text);
}

ApplyOutcome apply_to_pair(const Common& common, const PairContact& pair, const ApplyRequest& request,
                           const ApplyOptions& options) {
  return PairApply(common, pair, request, options).run();
}

}  // namespace hapair::cli
