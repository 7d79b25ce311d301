// Finds what an import of a ZFS pool would find.
#pragma once

#include <optional>

#include "agent/core/model/storage_identity.h"
#include "agent/storage/member_search.h"

namespace hapair::agent {

// `search.detail` has the arguments of the import. Empty if no pool has that name, or several do.
std::optional<StorageIdentity> identify_zfs_pool(const MemberSearch& search);

}  // namespace hapair::agent
