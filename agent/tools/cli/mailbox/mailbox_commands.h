// `hapair mailbox init|show|check`, for ccm.mailbox_disks. They work without hapaird and ccmd.
#pragma once

#include <string>
#include <vector>

#include "agent/tools/client/contact.h"

namespace hapair::cli {

// Devices are named as in the configuration. An empty list means all.

// Creates the mailbox area on one disk.
Exit init_mailbox(const Common& common, const std::string& device, bool overwrite);
// Shows each disk's pair, heartbeats and ownership decisions. Fails if a disk is unreadable or not this pair's.
Exit show_mailboxes(const Common& common, const std::vector<std::string>& devices);
// Checks that each device is usable as a mailbox disk.
Exit check_mailboxes(const Common& common, const std::vector<std::string>& devices);

}  // namespace hapair::cli
