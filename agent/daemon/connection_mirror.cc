#include "agent/daemon/connection_mirror.h"

#include <utility>

namespace hapair::agent {
namespace {

IpAddress service_address(const ResourceConfig& resource) { return ip_of(parse_address(resource.parameter("ip"))); }

}  // namespace

void ConnectionMirror::configure(const std::vector<PoolConfig>& pools) {
  addresses_.clear();
  ServiceAddresses by_namespace;
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind != ResourceKind::address) continue;
      addresses_.insert(service_address(resource));
      by_namespace[resource.parameter("netns")].insert(service_address(resource));
    }
  }
  std::erase_if(known_, [this](const auto& list) { return !addresses_.contains(list.first); });
  std::erase_if(hosts_, [this](const auto& list) { return !addresses_.contains(list.first); });
  poll_.reset();
  if (addresses_.empty()) return;
  poll_.emplace(
      loop_, [by_namespace](const std::stop_token&) { return poll_connections(by_namespace); },
      std::bind_front(&ConnectionMirror::on_polled, this));
}

void ConnectionMirror::take_from_partner(std::string_view encoded) {
  if (const auto lists = decode_connections(encoded)) remember(*lists);
}

std::string ConnectionMirror::connections_to(const ResourceConfig& address) const {
  const auto list = known_.find(service_address(address));
  return list == known_.end() ? "" : encode_connections({*list});
}

std::size_t ConnectionMirror::count(const ResourceConfig& resource) const {
  const auto list = resource.kind == ResourceKind::address ? known_.find(service_address(resource)) : known_.end();
  return list == known_.end() ? 0 : list->second.size();
}

std::vector<const std::set<IpAddress>*> ConnectionMirror::hosts_of(const PoolConfig& pool) const {
  std::vector<const std::set<IpAddress>*> lists;
  for (const ResourceConfig& resource : pool.resources) {
    const auto hosts = resource.kind == ResourceKind::address ? hosts_.find(service_address(resource)) : hosts_.end();
    if (hosts != hosts_.end()) lists.push_back(&hosts->second);
  }
  return lists;
}

// Unchanged lists are repeated, because the partner may have restarted or missed them.
void ConnectionMirror::on_polled(ConnectionLists lists) {
  constexpr int kRepeatPolls = 5;
  remember(lists);
  const bool due = !lists.empty() && (++polls_since_sent_ >= kRepeatPolls || lists != sent_);
  if (!send_(due ? std::optional(encode_connections(lists)) : std::nullopt)) return;
  sent_ = std::move(lists);
  polls_since_sent_ = 0;
}

void ConnectionMirror::remember(const ConnectionLists& lists) {
  for (const auto& [address, list] : lists) {
    if (!addresses_.contains(address) || (known_.contains(address) && known_[address] == list)) continue;
    known_[address] = list;
    std::set<IpAddress>& hosts = hosts_[address] = {};
    for (const Connection& connection : list) hosts.insert(connection.client);
  }
}

}  // namespace hapair::agent
