#pragma once

#include <expected>

#include "agent/client/contact.h"

namespace hapair::cli {

// Waits until no reload is in progress, also across a restart of hapaird.
std::expected<control::v1::ConfigurationStatus, Failure> wait_for_reload(const Common& common);

}  // namespace hapair::cli
