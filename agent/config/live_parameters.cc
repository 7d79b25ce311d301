#include "agent/config/live_parameters.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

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
    {"ocf:hapair:LVM-activate", "partial_activation"},
});

}  // namespace

ResourceConfig without_live_parameters(ResourceConfig resource) {
  std::erase_if(resource.parameters, [&resource](const auto& parameter) {
    return std::ranges::count(kLiveParameters, LiveParameter(resource.type, parameter.first)) > 0;
  });
  return resource;
}

}  // namespace hapair::agent
