// Shows that two nodes share a mailbox disk: one writes random text to it, and the other reads that. An area ID cannot
// show this, because a copy of the disk has the same one.
#pragma once

#include <expected>
#include <string>
#include "ccm/wire/mailbox_disk.h"

namespace hapair::cli {

// Writes this node's mark, but only into an area of this pair. An empty mark erases it.
std::expected<void, std::string> write_mailbox_mark(const std::string& device, const ccm::DiskPair& of,
                                                    const std::string& mark);
// What the disk has in the place of the partner's mark.
std::expected<std::string, std::string> read_mailbox_mark(const std::string& device, const ccm::DiskPair& of);

}  // namespace hapair::cli
