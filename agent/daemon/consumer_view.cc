#include "agent/daemon/consumer_view.h"

#include <utility>

#include "agent/core/model/partner_view.h"
#include "ccm/client/hapair_ports.h"

namespace hapair::agent {
namespace {

using heartbeat::Verdict;

// The C library's values are released.
static_assert(HAPAIR_PARTNER_ALIVE == std::to_underlying(Verdict::alive) &&
              HAPAIR_PARTNER_REBOOTED == std::to_underlying(Verdict::rebooted) &&
              HAPAIR_PARTNER_UNREACHABLE == std::to_underlying(Verdict::unreachable));

// A pool also stops when its permit is lost, so one that is stopping has none.
ccm::Permit permit_of(const ccm::PoolEntryLayout& entry) {
  const auto state = static_cast<PoolState>(entry.state);
  if (state == PoolState::probing) return ccm::Permit::unknown;
  const bool runs = state == PoolState::starting || state == PoolState::serving;
  return runs && owner_in(entry) == PoolOwner::publisher ? ccm::Permit::held : ccm::Permit::absent;
}

}  // namespace

ccm::AgentViewLayout consumer_view(Verdict partner, bool proven_down, const ccm::AgentBlockLayout& block) {
  ccm::AgentViewLayout view;
  view.partner_state = std::to_underlying(partner);
  view.partner_proven_down = proven_down;
  ccm::put_name(view.partner_state_name, text_of(partner));
  for (std::size_t i = 0; i < block.pool_count; ++i) {
    const ccm::PoolEntryLayout& entry = block.pools.at(i);
    const ccm::Permit permit = permit_of(entry);
    view.pools.at(i) = {.pool = entry.name, .epoch = permit == ccm::Permit::held ? entry.epoch : 0, .permit = permit};
  }
  return view;
}

}  // namespace hapair::agent
