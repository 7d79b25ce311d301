// LIO empties a LUN's file of registrations before it writes the new text, so a power loss between the two would undo
// all of them. The keeper is a process that holds each such open until it has saved the last complete text.
//
// It lets one write happen at a time. So the copy has every change that was acknowledged before the write began.
// Without the keeper, the kernel does not wait, and the files are still written.
#pragma once

#include <string>
#include "agent/types/block/configfs.h"
#include "ccm/base/fd.h"

namespace hapair::block {

// Starts it, unless one has this lock file. It copies from the folder `current` to the folder `previous`. The process
// must not have other threads yet.
Outcome start_copy_keeper(const std::string& current, const std::string& previous, const std::string& lock_path);
Outcome stop_copy_keeper(const std::string& lock_path);
// Opens a file in `current` for writing. Until it is closed, the keeper holds LIO's writes. Call it in the main thread.
Fd open_in_turn(const std::string& file);
// LIO acknowledges a change that it cannot write, so the keeper frees a reserve when this is true.
bool is_nearly_full(const std::string& folder);

}  // namespace hapair::block
