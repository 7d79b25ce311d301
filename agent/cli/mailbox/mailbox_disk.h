// Creates the area of a mailbox disk (ccm/wire/mailbox_disk.h).
#pragma once

#include <expected>
#include <string>

#include "ccm/wire/mailbox_disk.h"

namespace hapair::cli {

enum class MadeArea : std::uint8_t { made, recreated, was_there };

// With `overwrite`, other data is replaced, and so is this pair's area with its ownership slots. That is refused if a
// node sends heartbeats there, which takes some seconds to check. The error gives the remedy.
std::expected<MadeArea, std::string> make_mailbox_area(const std::string& device, const ccm::DiskPair& of,
                                                       bool overwrite);

}  // namespace hapair::cli
