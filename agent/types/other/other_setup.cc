#include "agent/types/other/other_setup.h"

#include <algorithm>
#include <array>
#include "agent/types/block/export_preparation.h"
#include "agent/types/outside/outside_uses.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

using Remedy = std::pair<std::string_view, std::string_view>;
constexpr std::array<Remedy, 5> kPacemakerAgents{{
    {"ocf:linbit:drbd", "use ocf:hapair:drbd"},
    {"ocf:heartbeat:ethmonitor", "remove it; hapair watches the links of service addresses itself"},
    {"ocf:heartbeat:storage-mon", "remove it; hapair checks the I/O of file systems itself"},
    {"ocf:pacemaker:ping", "use the pool's ping_targets"},
    {"ocf:heartbeat:sg_persist", "use a resource of type scsi:reservation"},
}};

class OtherSetup final : public TypeSetup {
 public:
  void prepare(const ccm::PairConfig& pair, const agent::PoolList& pools, Steps& steps) const override {
    plan_exported_disks(pools, steps);  // one file covers the targets of all types
    // A volume group or ZFS pool cannot be released while the node serves it.
    const Steps repairs = outside_repairs(pair, pools, agent::ask_tools(agent::usages_in(pools)).members);
    steps.insert(steps.begin(), repairs.begin(), repairs.end());
  }
};

}  // namespace

std::string_view pacemaker_agent_remedy(const ResourceConfig& resource) {
  const auto* const known = std::ranges::find(kPacemakerAgents, resource.type, &Remedy::first);
  return known == kPacemakerAgents.end() ? "" : known->second;
}

const TypeSetup& other_setup() {
  static const OtherSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
