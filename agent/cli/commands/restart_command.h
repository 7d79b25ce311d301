// Controls hapair's services through systemd.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/client/contact.h"

namespace hapair::cli {

std::expected<void, Failure> systemctl(std::vector<std::string> words);
// Leaves the pools running. With `await_partner`, a partner that was alive must be so again after each restart.
std::expected<void, Failure> restart_daemons(const Common& common, bool await_partner);

}  // namespace hapair::cli
