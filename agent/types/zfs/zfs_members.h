// Finds the disks of a ZFS pool.
#pragma once

#include "agent/storage/member_search.h"

namespace hapair::agent {

bool is_zfs_pool_imported(const std::string& pool);
// Empty if it is not imported.
std::string imported_zfs_guid(const std::string& pool);
// This file exists if the pool with that GUID is an old namesake.
std::string stale_zfs_mark(const std::string& pool, const std::string& guid);
std::vector<std::string> vdev_list_command(const std::string& pool);
std::vector<std::string> key_list_command(const std::string& pool);
// It records each other pool of that name while the partner serves one. The resource agent never imports those.
Members zfs_members(const MemberSearch& search);

}  // namespace hapair::agent
