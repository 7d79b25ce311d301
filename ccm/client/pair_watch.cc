#include "ccm/client/pair_watch.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <utility>

#include "ccm/base/time.h"
#include "ccm/base/unix_socket.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {
namespace {

PoolPermitLayout permit_in(const AgentViewLayout& view, std::string_view pool) {
  const auto* found = std::ranges::find_if(view.pools, [&](const auto& each) { return name_in(each.pool) == pool; });
  if (found != view.pools.end()) return *found;
  PoolPermitLayout unknown;
  put_name(unknown.pool, pool);
  return unknown;
}

}  // namespace

std::expected<PairWatch, std::string> PairWatch::make(Mapping memory, Fd wake, int socket) {
  PairWatch watch;
  watch.memory_ = std::move(memory);
  watch.wake_ = std::move(wake);
  watch.socket_ = socket;
  watch.epoll_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  if (!watch.epoll_.valid() || !add_to_epoll(watch.epoll_.get(), watch.wake_.get(), EPOLLIN | EPOLLET) ||
      !add_to_epoll(watch.epoll_.get(), socket, EPOLLRDHUP | EPOLLONESHOT)) {
    return std::unexpected(errno_text("epoll"));
  }
  return watch;
}

const PairViewLayout& PairWatch::view() {
  auto& shared = *reinterpret_cast<PairViewMemory*>(memory_.bytes().data());
  view_ = sequence_read(shared.sequence, shared.view).value_or(view_);
  ended_ = ended_ || hung_up(socket_);
  if (ended_ || ns_of(SystemClock().now()) - view_.published_at_ns > kPairViewValidNs) {
    view_.agent = {};
    view_.partner.connected = 0;
  }
  return view_;
}

PoolPermitLayout PairWatch::permit(std::string_view pool) { return permit_in(view().agent, pool); }

std::size_t PairWatch::dispatch(PairWatchHandler& handler) {
  std::array<epoll_event, 2> events{};
  if (::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), 0) <= 0) return 0;
  const PairViewLayout now = view();
  const PairViewLayout before = std::exchange(reported_, now);
  std::size_t calls = 0;
  if (now.partner != before.partner || now.agent.partner_state != before.agent.partner_state ||
      now.agent.partner_proven_down != before.agent.partner_proven_down) {
    handler.partner_changed(now);
    ++calls;
  }
  const auto report = [&](const PoolPermitLayout& permit) {
    handler.permit_changed(permit);
    ++calls;
  };
  for (const PoolPermitLayout& each : before.agent.pools) {
    const PoolPermitLayout current = permit_in(now.agent, name_in(each.pool));
    if (each.permit != Permit::unknown && current.permit == Permit::unknown) report(current);
  }
  for (const PoolPermitLayout& each : now.agent.pools) {
    if (each.permit != Permit::unknown && each != permit_in(before.agent, name_in(each.pool))) report(each);
  }
  return calls;
}

}  // namespace hapair::ccm
