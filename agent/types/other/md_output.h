// Reads mdadm's settings and output. Pure.
#pragma once

#include <string>
#include <string_view>

namespace hapair::agent {

// The UUID that mdadm.conf gives an array, as plain_uuid(). Empty if it gives none.
std::string array_uuid_in(const std::string& configuration, std::string_view array);
// Only the digits, because mdadm and blkid group them differently.
std::string plain_uuid(std::string_view uuid);
// Parses `mdadm --examine` for several disks. True if they include every member that any of them lists as active.
bool lists_all_members(const std::string& output);

}  // namespace hapair::agent
