#pragma once

#include <expected>

#include "agent/client/contact.h"

namespace hapair::cli {

// Waits until no reload is in progress, also across a restart of hapaird.
std::expected<control::v1::ConfigurationStatus, Failure> wait_for_reload(const Common& common);

struct ReloadOutcome {
  bool accepted = false;
  std::string reason;
  bool partly_applied = false;  // it was rejected, and could not be undone
};
// Asks hapaird to reload, and waits for the outcome.
std::expected<ReloadOutcome, Failure> request_reload(const Common& common);

}  // namespace hapair::cli
