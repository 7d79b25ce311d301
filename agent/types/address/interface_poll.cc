#include "agent/types/address/interface_poll.h"

#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <utility>

#include "agent/base/os/worker_thread.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

AddressBytes bytes_of(const sockaddr* address, int family) {
  AddressBytes bytes(family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr));
  const std::size_t offset = family == AF_INET ? offsetof(sockaddr_in, sin_addr) : offsetof(sockaddr_in6, sin6_addr);
  std::memcpy(bytes.data(), reinterpret_cast<const char*>(address) + offset, bytes.size());
  return bytes;
}

}  // namespace

Fd subscribe_to_changes(std::uint32_t more_groups) {
  Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE));
  const sockaddr_nl groups{AF_NETLINK, 0, 0, RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | more_groups};
  return ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups) == 0 ? std::move(socket)
                                                                                              : Fd();
}

std::optional<std::vector<Interface>> read_interfaces() {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return std::nullopt;
  std::vector<Interface> interfaces;
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    std::string name = entry->ifa_name;
    name = name.substr(0, name.find(':'));
    auto interface = std::ranges::find(interfaces, name, &Interface::name);
    if (interface == interfaces.end())
      interface = interfaces.insert(interface, {name, (entry->ifa_flags & IFF_RUNNING) != 0});
    const int family =
        entry->ifa_addr == nullptr || entry->ifa_netmask == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    Subnet subnet{bytes_of(entry->ifa_addr, family), bytes_of(entry->ifa_netmask, family)};
    interface->addresses.emplace(subnet.network, subnet.mask);
    interface->in_order.push_back(subnet.network);
    for (std::size_t i = 0; i < subnet.mask.size(); ++i) subnet.network[i] &= subnet.mask[i];
    interface->subnets.insert(std::move(subnet));
  }
  ::freeifaddrs(list);
  return interfaces;
}

InterfacePoll::InterfacePoll(sd_event* loop, Changed changed)
    : changed_(std::move(changed)), news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)), stop_(::eventfd(0, EFD_CLOEXEC)) {
  HAPAIR_CHECK(news_.valid() && stop_.valid(), "an eventfd at the start of the agent");
  source_ = watch_fd(loop, news_.get(), EPOLLIN, on_update, this);
  thread_ = start_worker([this] { work(); });
}

InterfacePoll::~InterfacePoll() {
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
}

void InterfacePoll::work() {
  constexpr int kRetryMs = 1000;
  constexpr int kLeastPauseMs = 10;
  const Fd changes = subscribe_to_changes();
  std::array<pollfd, 2> waits{{{stop_.get(), POLLIN, 0}, {changes.get(), POLLIN, 0}}};
  while (waits[0].revents == 0) {
    // The messages only say that something has changed, so it does not matter if some were lost.
    while (::recv(changes.get(), nullptr, 0, MSG_TRUNC) > 0) {
    }
    auto interfaces = read_interfaces();
    const int timeout_ms = interfaces && changes.valid() ? -1 : kRetryMs;
    if (const std::lock_guard lock(mutex_); interfaces && *interfaces != latest_) {
      latest_ = std::move(*interfaces);
      ::eventfd_write(news_.get(), 1);
    }
    ::poll(waits.data(), 1, kLeastPauseMs);
    ::poll(waits.data(), waits.size(), timeout_ms);
  }
}

int InterfacePoll::on_update(sd_event_source* /*source*/, int fd, std::uint32_t /*events*/, void* context) {
  auto* self = static_cast<InterfacePoll*>(context);
  eventfd_t count = 0;
  ::eventfd_read(fd, &count);
  std::unique_lock lock(self->mutex_);
  std::vector<Interface> interfaces = self->latest_;
  lock.unlock();
  self->changed_(std::move(interfaces));
  return 0;
}

}  // namespace hapair::agent
