#include "agent/daemon/service_summary.h"

#include <fmt/core.h>
#include <algorithm>
#include <set>
#include "agent/base/os/printable.h"
#include "agent/config/block_targets.h"
#include "agent/config/file_servers.h"
#include "agent/config/usage.h"
#include "ccm/base/escape.h"

namespace hapair::agent {
namespace {

const char* service_name(const ResourceConfig& resource) {
  const std::string& agent = resource.agent;
  if (agent == "nfs-server" || agent == "nfsserver" || agent == "exportfs") return "nfs";
  if (agent == "smb-server") return "smb";
  if (agent == "iSCSITarget" || agent == "iscsi-target") return "iscsi";
  return agent == "nvmet-subsystem" || agent == "nvme-target" ? "nvme" : nullptr;
}

std::set<IpAddress> union_of(const std::vector<const std::set<IpAddress>*>& lists) {
  std::set<IpAddress> hosts;
  for (const std::set<IpAddress>* list : lists) hosts.insert(list->begin(), list->end());
  return hosts;
}

}  // namespace

std::vector<control::v1::PoolSummary> describe_services(const std::vector<PoolConfig>& pools,
                                                        const ConnectionMirror& connections) {
  std::vector<control::v1::PoolSummary> summaries;
  for (const PoolConfig& pool : pools) {
    control::v1::PoolSummary& summary = summaries.emplace_back();
    for (const ResourceConfig& resource : pool.resources) {
      if (const char* service = service_name(resource); service != nullptr && summary.service().empty())
        summary.set_service(service);
      for (const Usage& usage : usages_of(resource)) {
        if (usage.kind == Usage::Kind::address) summary.add_addresses(printable_line(usage.name));
      }
    }
    const auto lists = connections.hosts_of(pool);
    // Only TCP connections are counted.
    const bool uses_rdma = std::ranges::any_of(pool.resources, [](const ResourceConfig& resource) {
      return resource.agent == "nvme-port" && resource.parameter("transport") == "rdma";
    });
    if (!lists.empty() && !uses_rdma)
      summary.set_clients(
          static_cast<std::uint32_t>(lists.size() == 1 ? lists.front()->size() : union_of(lists).size()));
  }
  return summaries;
}

void describe_clients(const std::vector<PoolConfig>& pools, const ConnectionMirror& connections,
                      control::v1::Health& health) {
  for (std::size_t i = 0; control::v1::PoolSummary & summary : *health.mutable_pools()) {
    const PoolConfig& pool = pools.at(i++);
    for (const ResourceConfig& resource : pool.resources) {
      for (const std::string& line : exports_of(resource)) summary.add_exports(escaped(line));
      const block::Target target = target_of(resource).value_or(block::Target());
      for (const block::Disk& disk : target.disks)
        summary.add_exports(fmt::format("{} {} ({})", disk.number, disk.device, disk.identity));
    }
    if (!summary.has_clients()) continue;
    for (const IpAddress& host : union_of(connections.hosts_of(pool))) summary.add_client_addresses(address_text(host));
  }
}

}  // namespace hapair::agent
