// How hypervisors and Windows use an SMB pool.
#pragma once

#include "agent/types/pool_config.h"
#include "agent/types/setup/client_guide.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::cli {

// The first one that is writable, if there is any.
files::SmbShare share_for_clients(const files::SmbServer& server);
// A command that sets smb_user.
std::string smb_user_prompt();
ClientGuide smb_guide(const agent::ResourceConfig& server, const ClientRequest& request);

}  // namespace hapair::cli
