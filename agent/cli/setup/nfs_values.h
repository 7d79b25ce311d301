// Checks the parameters of ocf:hapair:nfs-server. Each function returns an empty string for a valid value. Pure.
#pragma once

#include <string>
#include <vector>

namespace hapair::cli {

// `names` are the hosts and netgroups in local files, which are all that the pool's server can look up.
std::string nfs_clients_problem(const std::string& clients, const std::vector<std::string>& names);
std::string nfs_options_problem(const std::string& options);

}  // namespace hapair::cli
