#include "agent/tools/cli/apply/shared_mailboxes.h"

#include <fmt/core.h>
#include <algorithm>
#include <tuple>
#include <vector>
#include "agent/health/link_checks.h"
#include "agent/tools/cli/apply/node_inspection.h"
#include "agent/tools/cli/mailbox/mailbox_mark.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {
namespace {

std::vector<std::string> mailbox_devices(const agent::AgentConfig& config) {
  std::vector<std::string> devices;
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    if (!network.device.empty()) devices.push_back(network.device);
  }
  return devices;
}

ccm::DiskPair disk_pair_of(const agent::AgentConfig& config) {
  return {config.pair.pair, config.pair.node, config.pair.partner};
}

std::expected<bool, std::string> partner_sees_mark(const agent::AgentConfig& next, const std::string& device,
                                                   const PairNode& partner, const Delivery& delivery) {
  const std::string mark = random_seed();
  if (const auto written = write_mailbox_mark(device, disk_pair_of(next), mark); !written)
    return std::unexpected(fmt::format("on {}, {}", next.pair.node.view(), written.error()));
  const auto seen = partner.call(ApplyStep::read_mailbox_mark, delivery);
  std::ignore = write_mailbox_mark(device, disk_pair_of(next), "");  // a mark that stays does no harm
  if (!seen) return std::unexpected(seen.error());
  return *seen == mark;
}

}  // namespace

std::set<std::size_t> doubtful_mailboxes(const Common& common, const agent::AgentConfig& next) {
  const std::vector<std::string> devices = mailbox_devices(next);
  if (devices.empty()) return {};
  std::vector<std::string> doubtful = new_mailbox_disks(common, next);
  if (const OptionalStatus status = optional_status(common)) {
    for (const auto& network : status->ccm().networks()) {
      if (agent::never_showed_partner(*status, network)) doubtful.push_back(network.address());
    }
  }
  std::set<std::size_t> positions;
  for (std::size_t i = 0; i < devices.size(); ++i) {
    if (std::ranges::count(doubtful, devices[i]) > 0) positions.insert(i);
  }
  return positions;
}

std::set<std::size_t> mailboxes_to_compare(const std::array<NodePlan, 2>& plans) {
  std::set<std::size_t> positions;
  for (const NodePlan& plan : plans) {
    if (!plan.shows_sharing) return {};
    positions.insert(plan.doubtful_mailboxes.begin(), plan.doubtful_mailboxes.end());
  }
  return positions;
}

std::expected<std::string, std::string> mark_on_mailbox(const agent::AgentConfig& next, std::size_t position) {
  const std::vector<std::string> devices = mailbox_devices(next);
  if (position >= devices.size()) return std::unexpected("the nodes list different numbers of mailbox disks");
  return read_mailbox_mark(devices[position], disk_pair_of(next));
}

std::expected<void, std::string> compare_mailboxes(const agent::AgentConfig& next,
                                                   const std::set<std::size_t>& positions, const PairNode& partner,
                                                   Delivery delivery, bool force) {
  const std::vector<std::string> devices = mailbox_devices(next);
  for (const std::size_t position : positions) {
    if (position >= devices.size()) return std::unexpected("the nodes list different numbers of mailbox disks");
    delivery.mailbox = position;
    const auto shared = partner_sees_mark(next, devices[position], partner, delivery);
    if (!shared && !force) return std::unexpected(shared.error() + ". Repair that, or add --force");
    if (shared && !*shared)
      return std::unexpected(
          fmt::format("the mailbox disk {} is not shared: {} does not see what {} writes to it; use a disk that both "
                      "nodes reach, without a cache of their own",
                      devices[position], partner.name(), next.pair.node.view()));
  }
  return {};
}

}  // namespace hapair::cli
