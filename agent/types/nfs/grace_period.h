// The lease and the grace period of a pool's NFS server. Call these in its namespaces, with the pool's state folder.
//
// A grace period must cover the lease of the previous server (RFC 7530, 9.6.2), which is therefore stored on the pool.
// A pool that was first served by an earlier release has no such record, and keeps the kernel's 90 s.
#pragma once

#include <string>

#include "agent/types/files/changes.h"

namespace hapair::files {

// Call before nfsdcld and nfsd start. Times in /etc/nfs.conf replace these.
void set_short_lease(const std::string& state_folder, Changes& changes);
// Call while nfsd runs. Records its lease, and ends lockd's grace period with that of NFSv4.
void follow_grace_period(const std::string& state_folder);
// Call while nfsd runs. A short lease also ends during an outage of this node's own address, so its end does not show
// that a client has left.
bool has_short_lease();

}  // namespace hapair::files
