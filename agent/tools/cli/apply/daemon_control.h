// Reloads and restarts this node's daemons, and waits for the outcome.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// Waits until no reload is in progress, also across a restart of hapaird.
std::expected<control::v1::ConfigurationStatus, Failure> wait_for_reload(const Common& common);

std::expected<void, Failure> wait_for_stored_standby(const Common& common);

struct ReloadOutcome {
  bool accepted = false;
  std::string reason;
  bool partly_applied = false;  // it was rejected, and could not be undone
  bool retry = false;           // it was refused for a cause that ends without an operator
};
// Asks hapaird to reload, and waits for the outcome.
std::expected<ReloadOutcome, Failure> request_reload(const Common& common);

std::expected<void, Failure> systemctl(std::vector<std::string> words);
// Leaves the pools running. With `await_partner`, a partner that was alive must be so again after each restart.
std::expected<void, Failure> restart_daemons(const Common& common, bool await_partner);

}  // namespace hapair::cli
