// The NFSv3 clients that a start must notify and wait for. statd's own folders cannot tell them: a client is in neither
// between its notice and its reclaim, and one that has left stays in sm.bak forever.
//
// So the folder `pending` lists the clients of a grace period until that has ended.
#pragma once

#include <string>
#include "agent/types/files/changes.h"

namespace hapair::files {

// Puts the clients into sm.bak, so that sm-notify tells them that the server `name` has restarted. Returns whether
// there are any. `statd` is statd's folder.
bool queue_lock_notices(const std::string& statd, const std::string& name, Changes& changes);
// Call it in the server's network namespace. It does nothing during the grace period.
void forget_pending_holders(const std::string& statd);

}  // namespace hapair::files
