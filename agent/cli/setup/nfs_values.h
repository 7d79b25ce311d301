// Checks the parameters of ocf:hapair:nfs-server. Each function returns an empty string for a valid value. Pure.
#pragma once

#include <string>

namespace hapair::cli {

std::string nfs_clients_problem(const std::string& clients);
std::string nfs_options_problem(const std::string& options);

}  // namespace hapair::cli
