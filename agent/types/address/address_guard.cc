#include "agent/types/address/address_guard.h"

#include <fmt/core.h>
#include <ifaddrs.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <iterator>
#include "agent/types/address/interface_poll.h"
#include "agent/types/address/netlink.h"
#include "agent/types/address/network_namespace.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// A round takes one second.
constexpr int kRoundsPerProbe = 5;
constexpr int kQuietRoundsAfterConflict = 3;
constexpr int kAnnouncementsAfterConflict = 3;

// Linux answers for an address on each of its interfaces, so another interface of this node is not a conflict.
std::set<AddressBytes> without_own(std::set<AddressBytes> hosts) {
  ifaddrs* list = nullptr;
  if (hosts.empty() || ::getifaddrs(&list) != 0) return {};
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_PACKET) continue;
    const auto* link = reinterpret_cast<const sockaddr_ll*>(entry->ifa_addr);
    if (link->sll_halen <= std::size(link->sll_addr))
      hosts.erase(AddressBytes(link->sll_addr, link->sll_addr + link->sll_halen));
  }
  ::freeifaddrs(list);
  return hosts;
}

std::string hardware_text(const AddressBytes& address) {
  std::string text;
  for (const std::uint8_t byte : address) append_item(text, fmt::format("{:02x}", byte), ":");
  return text;
}

std::optional<LinkLayer> link_of(const Interface* interface) {
  const auto socket = open_route_socket();
  if (interface == nullptr || !socket) return std::nullopt;
  auto link = link_named(socket->get(), interface->name);
  return link && link->type == ARPHRD_ETHER ? std::optional(std::move(*link)) : std::nullopt;
}

std::vector<Interface> current_interfaces() { return read_interfaces().value_or(std::vector<Interface>()); }

void announce_in(const std::string& netns, const IpAddress& address) {
  const NamespaceVisit visit(netns);
  if (!visit.entered()) return;
  if (const auto link = link_of(holder_of(short_form(address), current_interfaces()))) announce(address, *link);
}

}  // namespace

AddressGuard::AddressGuard(const std::vector<PoolConfig>& pools) {
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      for (const Usage& usage : usages_of(resource)) {
        if (usage.kind != Usage::Kind::address || !resource.builtin_check) continue;
        const AddressBytes bytes = parse_address(usage.name.substr(0, usage.name.find('%')));
        if (!bytes.empty()) addresses_.push_back({pool.name.text(), ip_of(bytes), resource.parameter("netns")});
      }
    }
  }
}

std::vector<std::string> AddressGuard::addresses() const {
  std::vector<std::string> texts;
  texts.reserve(addresses_.size());
  for (const Guarded& each : addresses_)
    texts.push_back(each.pool + " " + address_text(each.address) + " " + each.netns);
  return texts;
}

// An IPVLAN interface does not get the answers to an ARP probe, so an address in a namespace is watched on the parent.
void AddressGuard::locate(Guarded& guarded, const std::vector<Interface>& interfaces) {
  const AddressBytes bytes = short_form(guarded.address);
  const Interface* interface = nullptr;
  if (guarded.netns.empty()) {
    interface = holder_of(bytes, interfaces);
  } else if (const NamespaceVisit visit(guarded.netns);
             visit.entered() && holder_of(bytes, current_interfaces()) != nullptr) {
    interface = subnet_of(bytes, interfaces).first;
  }
  const std::optional<LinkLayer> link = interface == nullptr ? std::nullopt : link_of(interface);
  if (!link || link->index != guarded.link.index) guarded = {guarded.pool, guarded.address, guarded.netns};
  if (!link) return;
  guarded.link = *link;
  if (!guarded.listener) guarded.listener.emplace(guarded.address, *link);
}

void AddressGuard::watch(Guarded& guarded) {
  if (!guarded.listener) return;
  if (const std::set<AddressBytes> others = without_own(guarded.listener->take()); !others.empty()) {
    guarded.other_host = hardware_text(*others.begin());
    guarded.quiet_rounds = 0;
    guarded.announcements_due = kAnnouncementsAfterConflict;
  } else if (!guarded.other_host.empty() && ++guarded.quiet_rounds >= kQuietRoundsAfterConflict) {
    guarded.other_host.clear();
  }
  if (guarded.other_host.empty() && guarded.announcements_due > 0) {
    --guarded.announcements_due;
    announce_in(guarded.netns, guarded.address);
  }
  if (guarded.rounds == 0 || !guarded.other_host.empty()) solicit(guarded.address, guarded.link);
  guarded.rounds = (guarded.rounds + 1) % kRoundsPerProbe;
}

ConflictPoll::Round AddressGuard::poll() {
  const std::vector<Interface> interfaces = current_interfaces();
  std::vector<AddressConflict> conflicts;
  for (Guarded& guarded : addresses_) {
    locate(guarded, interfaces);
    watch(guarded);
    if (!guarded.other_host.empty())
      conflicts.push_back({guarded.pool, address_text(guarded.address), guarded.other_host});
  }
  return {std::move(conflicts), std::chrono::seconds(1)};
}

}  // namespace hapair::agent
