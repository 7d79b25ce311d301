#include "agent/config/live_parameters.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include "agent/config/block_targets.h"

namespace hapair::agent {
namespace {

using LiveParameter = std::pair<std::string_view, std::string_view>;
// The agents mark the same parameters as reloadable in their metadata.
constexpr auto kLiveParameters = std::to_array<LiveParameter>({
    {"address", "gateway"},
    {"ocf:hapair:nfs-server", "clients"},
    {"ocf:hapair:nfs-server", "exports"},
    {"ocf:hapair:nfs-server", "options"},
    {"ocf:hapair:smb-server", "clients"},
    {"ocf:hapair:smb-server", "durable"},
    {"ocf:hapair:smb-server", "include"},
    {"ocf:hapair:smb-server", "shares"},
    {"ocf:hapair:iscsi-target", "chap_file"},
    {"ocf:hapair:iscsi-target", "initiators"},
    {"ocf:hapair:iscsi-target", "luns"},
    {"ocf:hapair:iscsi-target", "portals"},
    {"ocf:hapair:nvme-target", "hosts"},
    {"ocf:hapair:nvme-target", "namespaces"},
    {"ocf:hapair:LVM-activate", "partial_activation"},
});

}  // namespace

// Only a restart disconnects the hosts that an open target has let in.
ResourceConfig without_live_parameters(ResourceConfig resource) {
  if (const auto target = target_of(resource); target && target->hosts.empty())
    resource.parameters.emplace_back("open", "");
  std::erase_if(resource.parameters, [&resource](const auto& parameter) {
    return std::ranges::count(kLiveParameters, LiveParameter(resource.type, parameter.first)) > 0;
  });
  return resource;
}

}  // namespace hapair::agent
