// How hypervisors and Windows use an iSCSI pool.
#pragma once

#include <string>
#include <vector>
#include "agent/types/pool_config.h"
#include "agent/types/setup/client_guide.h"

namespace hapair::cli {

inline constexpr const char* kMultipathAdvice = R"(
# Install multipath-tools, put this in /etc/multipath/conf.d/hapair.conf, run "multipathd reconfigure", and use the
# device in /dev/mapper:
#   defaults {
#     find_multipaths yes
#   }
#   devices {
#     device {
#       vendor "LIO-ORG"
#       product ".*"
#       path_grouping_policy multibus
#       no_path_retry queue
#     }
#   }
)";

// Each is "ADDRESS:PORT". Debian's agent listens on all `addresses`.
std::vector<std::string> portals_of(const agent::ResourceConfig& target, const std::vector<std::string>& addresses);
bool has_chap(const agent::ResourceConfig& target);
// False if the secrets cannot be read.
bool has_mutual_chap(const agent::ResourceConfig& target);
// Commands that set chap_user and chap_secret, and for mutual CHAP also target_user and target_secret.
std::vector<std::string> chap_prompts(const agent::ResourceConfig& target);
ClientGuide iscsi_guide(const agent::ResourceConfig& target, const ClientRequest& request);

}  // namespace hapair::cli
