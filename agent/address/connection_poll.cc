#include "agent/address/connection_poll.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "agent/address/network_namespace.h"
#include "agent/address/socket_table.h"
#include "agent/os/worker_thread.h"
#include "agent/reachability/interface_poll.h"
#include "ccm/base/check.h"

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

ConnectionPoll::ConnectionPoll(sd_event* loop, ServiceAddresses addresses, Polled polled)
    : addresses_(std::move(addresses)), polled_(std::move(polled)), news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  HAPAIR_CHECK(news_.valid(), "an eventfd at the start of the daemon");
  source_ = watch_fd(
      loop, news_.get(), EPOLLIN,
      [](sd_event_source*, int, std::uint32_t, void* self) {
        static_cast<ConnectionPoll*>(self)->take_updates();
        return 0;
      },
      this);
  thread_ = start_worker([this] { work(); });
}

ConnectionPoll::~ConnectionPoll() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stop_asked_.notify_one();
  thread_.join();
}

void ConnectionPoll::work() {
  while (true) {
    const Duration began = thread_cpu_time();
    ConnectionLists lists;
    for (const auto& [netns, addresses] : addresses_) {
      if (const NamespaceVisit visit(netns); visit.entered()) lists.merge(local_connections(addresses));
    }
    const Duration pause = std::max<Duration>(std::chrono::seconds(1), 100 * (thread_cpu_time() - began));
    std::unique_lock lock(mutex_);
    latest_ = std::move(lists);
    ::eventfd_write(news_.get(), 1);
    if (stop_asked_.wait_for(lock, pause, [this] { return stopping_; })) return;
  }
}

void ConnectionPoll::take_updates() {
  std::unique_lock lock(mutex_);
  eventfd_t count = 0;
  ::eventfd_read(news_.get(), &count);
  ConnectionLists lists = std::exchange(latest_, {});
  lock.unlock();
  polled_(std::move(lists));
}

}  // namespace hapair::agent
