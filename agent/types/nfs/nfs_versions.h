// Parses the parameter `versions` of ocf:hapair:nfs-server. Pure.
#pragma once

#include <expected>
#include <string>
#include <vector>

namespace hapair::files {

// One client of NFS 4.0 makes all others wait for the whole grace period after each move.
inline constexpr const char* kNewPoolVersions = "3 4.1 4.2";

// In ascending order. An empty list means all of them, as far as /etc/nfs.conf allows.
std::expected<std::vector<std::string>, std::string> parse_nfs_versions(const std::string& list);
// The command that starts nfsd with a valid list.
std::vector<std::string> nfsd_command(const std::string& list);

}  // namespace hapair::files
