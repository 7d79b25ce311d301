// hapair pool accept-storage: what the pool's names lead to on this node becomes its recorded storage.
#pragma once

#include "agent/core/commands/command_call.h"
#include "agent/core/flow/storage_keeper.h"

namespace hapair::agent {

CommandResult accept_storage(const CommandCall& call, StorageKeeper& keeper, bool reloading);

}  // namespace hapair::agent
