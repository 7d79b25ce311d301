#include "agent/types/address/connection_poll.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "agent/types/address/interface_poll.h"
#include "agent/types/address/network_namespace.h"
#include "agent/types/address/socket_table.h"

namespace hapair::agent {
namespace {

Duration thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

std::set<IpAddress> local_ones(std::set<IpAddress> addresses) {
  const std::vector<Interface> interfaces = read_interfaces().value_or(std::vector<Interface>());
  std::erase_if(addresses, [&](const IpAddress& each) { return holder_of(short_form(each), interfaces) == nullptr; });
  return addresses;
}

// A stop closes the connections after it has removed the address, so a list counts only if the address is still here.
ConnectionLists local_connections(const std::set<IpAddress>& addresses) {
  const std::set<IpAddress> before = local_ones(addresses);
  if (before.empty()) return {};
  ConnectionLists lists = list_connections(before).value_or(ConnectionLists());
  std::erase_if(lists, [after = local_ones(before)](const auto& list) { return !after.contains(list.first); });
  return lists;
}

}  // namespace

ConnectionPoll::Round poll_connections(const ServiceAddresses& addresses) {
  const Duration began = thread_cpu_time();
  ConnectionLists lists;
  for (const auto& [netns, wanted] : addresses) {
    if (const NamespaceVisit visit(netns); visit.entered()) lists.merge(local_connections(wanted));
  }
  return {std::move(lists), std::max<Duration>(std::chrono::seconds(1), 100 * (thread_cpu_time() - began))};
}

}  // namespace hapair::agent
