#include "agent/daemon/service_summary.h"

#include <algorithm>
#include <set>
#include "agent/base/os/printable.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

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
    summary.set_service(std::string(service_of(pool).service));
    for (const ResourceConfig& resource : pool.resources) {
      for (const Usage& usage : usages_of(resource)) {
        if (usage.kind == Usage::Kind::address) summary.add_addresses(printable_line(usage.name));
      }
    }
    const auto lists = connections.hosts_of(pool);
    const bool hidden = std::ranges::any_of(
        pool.resources, [](const ResourceConfig& each) { return type_of(each).hides_clients(each); });
    if (!lists.empty() && !hidden)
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
      for (const std::string& line : type_of(resource).exports(resource)) summary.add_exports(line);
    }
    if (!summary.has_clients()) continue;
    for (const IpAddress& host : union_of(connections.hosts_of(pool))) summary.add_client_addresses(address_text(host));
  }
}

}  // namespace hapair::agent
