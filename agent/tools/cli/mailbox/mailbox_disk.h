// Initializes a mailbox disk (ccm/wire/mailbox_disk.h).
#pragma once

#include <expected>
#include <string>

#include "ccm/wire/mailbox_disk.h"

namespace hapair::cli {

enum class MadeArea : std::uint8_t { made, recreated, was_there };

// `overwrite` allows erasing foreign data, or this pair's existing area and ownership slots. The latter is refused if a
// node is writing heartbeats there, which takes some seconds to check. The error gives the remedy.
std::expected<MadeArea, std::string> make_mailbox_area(const std::string& device, const ccm::DiskPair& of,
                                                       bool overwrite);

}  // namespace hapair::cli
