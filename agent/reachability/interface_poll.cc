#include "agent/reachability/interface_poll.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <string>
#include <utility>

#include "agent/os/worker_thread.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

constexpr auto kPollInterval = std::chrono::seconds(1);

AddressBytes bytes_of(const sockaddr* address, int family) {
  AddressBytes bytes(family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr));
  const std::size_t offset = family == AF_INET ? offsetof(sockaddr_in, sin_addr) : offsetof(sockaddr_in6, sin6_addr);
  std::memcpy(bytes.data(), reinterpret_cast<const char*>(address) + offset, bytes.size());
  return bytes;
}

}  // namespace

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
    for (std::size_t i = 0; i < subnet.mask.size(); ++i) subnet.network[i] &= subnet.mask[i];
    interface->subnets.insert(std::move(subnet));
  }
  ::freeifaddrs(list);
  return interfaces;
}

InterfacePoll::InterfacePoll(sd_event* loop, Changed changed)
    : changed_(std::move(changed)), news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  HAPAIR_CHECK(news_.valid(), "an eventfd at the start of the agent");
  source_ = watch_fd(loop, news_.get(), EPOLLIN, on_news, this);
  thread_ = start_worker([this] { work(); });
}

InterfacePoll::~InterfacePoll() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stop_asked_.notify_one();
  thread_.join();
}

void InterfacePoll::work() {
  while (true) {
    auto interfaces = read_interfaces();
    std::unique_lock lock(mutex_);
    if (interfaces && *interfaces != latest_) {
      latest_ = std::move(*interfaces);
      ::eventfd_write(news_.get(), 1);
    }
    if (stop_asked_.wait_for(lock, kPollInterval, [this] { return stopping_; })) return;
  }
}

int InterfacePoll::on_news(sd_event_source* /*source*/, int fd, std::uint32_t /*events*/, void* context) {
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
