// The steps of `hapair backup` and `hapair restore` on this node.
#pragma once

#include <expected>
#include <string>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// Reads the key, and the passwords, certificates and settings files that the configuration names.
std::expected<Backup::Files, std::string> collect_secrets(const agent::AgentConfig& config);
// Fails unless this node is unconfigured, or an interrupted restore of the same backup has configured it.
std::expected<void, std::string> check_restorable(const Common& common, const Delivery& delivery,
                                                  const agent::AgentConfig& config);
// Writes only files that the configuration names.
std::expected<void, std::string> restore_secrets(const Common& common, const Delivery& delivery,
                                                 const agent::AgentConfig& config);

}  // namespace hapair::cli
