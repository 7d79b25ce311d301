#include "agent/tools/cli/apply/apply_order.h"

#include <fmt/core.h>
#include <algorithm>
#include <tuple>
#include <utility>
#include "agent/tools/cli/apply/shared_mailboxes.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

bool is_running(const NodePlan& plan) { return plan.activation != Activation::start; }

void add_install(std::size_t node, const NodePlan& plan, const std::string& file, std::vector<OrderedStep>& steps) {
  OrderedStep install{node, ApplyStep::install};
  for (const std::string& secret : plan.needs_secrets) install.what.push_back("copy " + secret);
  if (plan.needs_key) install.what.emplace_back("copy the key");
  if (plan.writes_file) install.what.push_back("write " + file);
  if (!install.what.empty() || plan.records_file) steps.push_back(std::move(install));
}

void add_activation(std::size_t node, const NodePlan& plan, std::vector<OrderedStep>& steps) {
  if (plan.activation == Activation::none) return;
  const std::string action = plan.activation == Activation::start ? "enable and start ccmd and hapaird"
                             : plan.activation == Activation::reload
                                 ? "reload"
                                 : "restart the daemons while the pools keep running";
  steps.push_back({node, ApplyStep::activate, {plan.changes.empty() ? action : action + ": " + joined(plan.changes)}});
}

void add_preparation(const std::array<NodePlan, 2>& plans, bool verify, std::vector<OrderedStep>& steps) {
  for (const std::size_t node : {kOwnNode, kPartnerNode}) {
    if (!plans.at(node).witness_logins.empty())
      steps.push_back({node, ApplyStep::log_in_to_witness, {"log in to the witness, now and at each boot"}});
  }
  for (const std::size_t node : {kOwnNode, kPartnerNode}) {
    if (!plans.at(node).preparation.empty()) steps.push_back({node, ApplyStep::prepare, plans.at(node).preparation});
  }
  for (const std::size_t node : {kOwnNode, kPartnerNode}) {
    if (verify && plans.at(node).activation != Activation::none) steps.push_back({node, ApplyStep::verify});
  }
  OrderedStep mailbox{kOwnNode, ApplyStep::mailbox};
  for (const std::string& disk : plans[kOwnNode].new_mailbox_disks)
    mailbox.what.push_back(fmt::format("initialize {}, if it is blank",
                                       witness_disk_at(disk) ? "the witness's disk" : "the mailbox disk " + disk));
  if (!mailbox.what.empty()) steps.push_back(std::move(mailbox));
  if (!mailboxes_to_compare(plans).empty())
    steps.push_back({kPartnerNode, ApplyStep::read_mailbox_mark, {"check that the mailbox disks are shared"}});
}

}  // namespace

std::vector<OrderedStep> order_steps(const std::array<NodePlan, 2>& plans, const std::string& file, bool verify) {
  std::vector<OrderedStep> steps;
  OrderedStep copy{kPartnerNode, ApplyStep::copy_files};
  for (const std::string& path : plans[kPartnerNode].missing_files) copy.what.push_back("copy " + path);
  if (!copy.what.empty()) steps.push_back(std::move(copy));
  add_preparation(plans, verify, steps);
  std::array order{kOwnNode, kPartnerNode};
  const auto rank = [&plans](std::size_t node) {
    return std::tuple(is_running(plans.at(node)), plans.at(node).changed_pools_served);
  };
  if (rank(kPartnerNode) > rank(kOwnNode)) std::ranges::reverse(order);
  const bool holds = std::ranges::any_of(plans, &NodePlan::links_change);
  for (const std::size_t node : order) {
    if (holds && is_running(plans.at(node)) && !plans.at(node).held)
      steps.push_back({node, ApplyStep::hold, {"disable takeover while the links change"}});
  }
  for (const std::size_t node : order) {
    if (holds) add_install(node, plans.at(node), file, steps);
  }
  for (const std::size_t node : order) {
    if (!holds) add_install(node, plans.at(node), file, steps);
    if (is_running(plans.at(node))) add_activation(node, plans.at(node), steps);
  }
  for (const std::size_t node : order) {
    if (!is_running(plans.at(node))) add_activation(node, plans.at(node), steps);
  }
  for (const std::size_t node : order) {
    if (plans.at(node).held || (holds && is_running(plans.at(node))))
      steps.push_back({node, ApplyStep::release, {"enable takeover again when the nodes are connected"}});
  }
  for (const std::size_t node : order) {
    if (plans.at(node).has_former_witness)
      steps.push_back({node, ApplyStep::log_out_of_witness, {"log out of the former witness"}});
    if (plans.at(node).initramfs) steps.push_back({node, ApplyStep::initramfs, {"rebuild the initramfs"}});
  }
  return steps;
}

void add_outdated_hold(const std::array<NodePlan, 2>& plans, const std::string& partner, bool partner_down,
                       std::vector<OrderedStep>& steps) {
  const std::string& outdated = plans[kOwnNode].outdated_node;
  if (partner_down && outdated.empty() && !steps.empty())
    steps.insert(steps.begin(),
                 {kOwnNode, ApplyStep::hold_partner, {"keep " + partner + " in standby until it has this file"}});
  if (!partner_down && !outdated.empty())
    steps.push_back({kOwnNode, ApplyStep::release_partner, {"record that " + outdated + " has this file"}});
}

}  // namespace hapair::cli
