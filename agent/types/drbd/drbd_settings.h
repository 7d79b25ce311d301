// The DRBD configuration that hapair writes, and the rules for one that it adopts.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "agent/types/drbd/drbd_config.h"

namespace hapair::agent {

// DRBD finds this node's section by `host_name`. `authentication` has further lines for the section `net`.
std::string drbd_resource_file(const DrbdConfig& drbd, const std::string& host_name, const std::string& authentication);
// The lines of an existing file that authenticate the link.
std::string authentication_in(const std::string& file_text);

// Why the resource could lose an acknowledged write. `up` and `handler` are what `drbdadm --dry-run` prints for the
// commands up and fence-peer, so they include the inherited settings.
std::vector<std::string> unsafe_drbd_settings(const DrbdConfig& drbd, std::string_view up, std::string_view handler);

}  // namespace hapair::agent
