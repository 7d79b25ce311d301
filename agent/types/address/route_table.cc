#include "agent/types/address/route_table.h"

#include <linux/fib_rules.h>
#include <netinet/in.h>
#include <netlink/route/route.h>
#include <netlink/route/rule.h>
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

namespace hapair::agent {
namespace {

using Cache = std::unique_ptr<nl_cache, decltype(&nl_cache_free)>;

constexpr std::uint32_t kFirstTable = 0x68000000;
constexpr std::uint32_t kTables = 0x01000000;
constexpr std::uint32_t kPriorityOnNode = 30000;  // the rule for the main table has 32766
constexpr std::uint32_t kPriorityInNamespace = 40000;

int family_of_bytes(const AddressBytes& address) { return address.size() == sizeof(in_addr) ? AF_INET : AF_INET6; }

// The kernel leaves out the address of a default route.
Route prefix_in(nl_addr* address, std::size_t size) {
  Route route{.destination = bytes_in(address)};
  route.destination.resize(size);
  route.prefix_length = address == nullptr ? 0 : static_cast<int>(nl_addr_get_prefixlen(address));
  return route;
}

using RouteVisitor = std::function<void(rtnl_route*, Route)>;

// Visits each next hop of each unicast route.
NetlinkResult visit_routes(nl_sock* socket, const AddressBytes& address, const RouteVisitor& visit) {
  nl_cache* found = nullptr;
  if (auto listed = checked(rtnl_route_alloc_cache(socket, family_of_bytes(address), 0, &found), "list the routes");
      !listed)
    return listed;
  const Cache routes(found, nl_cache_free);
  for (nl_object* each = nl_cache_get_first(found); each != nullptr; each = nl_cache_get_next(each)) {
    auto* entry = reinterpret_cast<rtnl_route*>(each);
    if (rtnl_route_get_type(entry) != RTN_UNICAST) continue;
    for (int i = 0; i < rtnl_route_get_nnexthops(entry); ++i) {
      rtnl_nexthop* hop = rtnl_route_nexthop_n(entry, i);
      if (rtnl_route_nh_get_via(hop) != nullptr) continue;  // a router of the other family
      Route route = prefix_in(rtnl_route_get_dst(entry), address.size());
      route.gateway = bytes_in(rtnl_route_nh_get_gateway(hop));
      route.interface = rtnl_route_nh_get_ifindex(hop);
      rtnl_route_get_metric(entry, RTAX_MTU, &route.mtu);
      visit(entry, std::move(route));
    }
  }
  return {};
}

std::set<std::uint32_t> tables_for(nl_sock* node, const std::vector<AddressBytes>& sources) {
  std::set<std::uint32_t> tables;
  nl_cache* found = nullptr;
  if (rtnl_rule_alloc_cache(node, family_of_bytes(sources.front()), &found) < 0) return tables;
  const Cache rules(found, nl_cache_free);
  for (nl_object* each = nl_cache_get_first(found); each != nullptr; each = nl_cache_get_next(each)) {
    auto* rule = reinterpret_cast<rtnl_rule*>(each);
    const Route from = prefix_in(rtnl_rule_get_src(rule), sources.front().size());
    if (from.prefix_length > 0 && std::ranges::any_of(sources, std::bind_front(covers, from)))
      tables.insert(rtnl_rule_get_table(rule));
  }
  return tables;
}

// "On link" lets a router outside the address's own subnet be used.
int change_route(nl_sock* socket, bool add, const Route& route, std::uint32_t table, const AddressBytes& source = {}) {
  const std::unique_ptr<rtnl_route, decltype(&rtnl_route_put)> entry(rtnl_route_alloc(), rtnl_route_put);
  const NetlinkAddress destination = netlink_address(route.destination);
  rtnl_nexthop* hop = entry && destination ? rtnl_route_nh_alloc() : nullptr;
  if (hop == nullptr) return -NLE_NOMEM;
  rtnl_route_nh_set_ifindex(hop, route.interface);
  if (!route.gateway.empty()) rtnl_route_nh_set_gateway(hop, netlink_address(route.gateway).get());
  if (!route.gateway.empty() && add) rtnl_route_nh_set_flags(hop, RTNH_F_ONLINK);
  rtnl_route_add_nexthop(entry.get(), hop);
  nl_addr_set_prefixlen(destination.get(), route.prefix_length);
  rtnl_route_set_dst(entry.get(), destination.get());
  rtnl_route_set_table(entry.get(), table);
  if (!source.empty()) rtnl_route_set_pref_src(entry.get(), netlink_address(source).get());
  if (route.mtu != 0) rtnl_route_set_metric(entry.get(), RTAX_MTU, route.mtu);
  return add ? rtnl_route_add(socket, entry.get(), NLM_F_REPLACE) : rtnl_route_delete(socket, entry.get(), 0);
}

std::set<Route> routes_in(nl_sock* socket, const AddressBytes& address, std::uint32_t table) {
  std::set<Route> routes;
  std::ignore = visit_routes(socket, address, [&](rtnl_route* entry, Route route) {
    if (rtnl_route_get_table(entry) == table) routes.insert(std::move(route));
  });
  return routes;
}

std::uint32_t table_of(const AddressBytes& address) {
  std::uint32_t hash = 2166136261;  // FNV-1a
  for (const std::uint8_t byte : address) hash = (hash ^ byte) * 16777619;
  return kFirstTable + (hash ^ hash >> 24U) % kTables;
}

}  // namespace

std::expected<std::vector<NodeRoute>, std::string> routes_through(nl_sock* node, int interface,
                                                                  const std::vector<AddressBytes>& sources) {
  const std::set<std::uint32_t> own_tables = tables_for(node, sources);
  std::vector<NodeRoute> routes;
  const auto listed = visit_routes(node, sources.front(), [&](rtnl_route* entry, Route route) {
    const std::uint32_t table = rtnl_route_get_table(entry);
    const bool of_an_address = table >= kFirstTable && table < kFirstTable + kTables;
    if (route.interface != interface || table == RT_TABLE_LOCAL || of_an_address) return;
    const auto kind = table == RT_TABLE_MAIN       ? NodeRoute::Table::main
                      : own_tables.contains(table) ? NodeRoute::Table::for_this_source
                                                   : NodeRoute::Table::other;
    routes.push_back({std::move(route), kind, rtnl_route_get_priority(entry)});
  });
  if (!listed) return std::unexpected(listed.error());
  return routes;
}

NetlinkResult add_host_route(nl_sock* socket, const AddressBytes& host, int interface, const AddressBytes& source) {
  const Route route = subnet_route(host, static_cast<int>(host.size()) * 8, interface);
  return checked(change_route(socket, true, route, RT_TABLE_MAIN, source), "add a route between node and namespace");
}

RouteTable::RouteTable(nl_sock* socket, AddressBytes address, bool in_namespace)
    : socket_(socket), address_(std::move(address)), in_namespace_(in_namespace), number_(table_of(address_)) {}

int RouteTable::change_rule(bool add, bool for_any_source) const {
  const std::unique_ptr<rtnl_rule, decltype(&rtnl_rule_put)> rule(rtnl_rule_alloc(), rtnl_rule_put);
  if (!rule) return -NLE_NOMEM;
  rtnl_rule_set_family(rule.get(), family_of_bytes(address_));
  rtnl_rule_set_prio(rule.get(), (in_namespace_ ? kPriorityInNamespace : kPriorityOnNode) + (for_any_source ? 1 : 0));
  rtnl_rule_set_action(rule.get(), FR_ACT_TO_TBL);
  rtnl_rule_set_table(rule.get(), number_);
  if (!for_any_source) rtnl_rule_set_src(rule.get(), netlink_address(address_).get());
  const int result = add ? rtnl_rule_add(socket_, rule.get(), NLM_F_EXCL) : rtnl_rule_delete(socket_, rule.get(), 0);
  return result == -NLE_EXIST ? 0 : result;
}

NetlinkResult RouteTable::set(const std::set<Route>& routes, const AddressBytes& gateway) const {
  const std::set<Route> present = routes_in(socket_, address_, number_);
  for (const Route& route : routes) {
    const int added = present.contains(route) ? 0 : change_route(socket_, true, route, number_);
    if (added < 0 && !gateway.empty() && route.gateway == gateway) return checked(added, "add a route to the gateway");
  }
  for (const Route& old : present) {
    const bool replaced = std::ranges::any_of(routes, [&old](const Route& route) {
      return route.destination == old.destination && route.prefix_length == old.prefix_length;
    });
    if (!replaced) change_route(socket_, false, old, number_);
  }
  const int added = change_rule(true, false);
  return checked(added >= 0 && in_namespace_ ? change_rule(true, true) : added, "add a routing rule");
}

void RouteTable::remove() const {
  if (in_namespace_) std::ignore = change_rule(false, true);
  if (change_rule(false, false) < 0) return;
  for (const Route& route : routes_in(socket_, address_, number_)) change_route(socket_, false, route, number_);
}

}  // namespace hapair::agent
