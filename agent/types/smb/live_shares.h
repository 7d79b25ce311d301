// Gives a running Samba server a new configuration.
#pragma once

#include <string>
#include <vector>
#include "agent/types/files/changes.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

struct ShareChanges {
  bool global = false;
  std::vector<std::string> closed{};     // their open files may allow more than the share now does
  std::vector<std::string> rechecked{};  // only who may connect has changed
};
// Both are results of samba_config(). Pure.
ShareChanges share_changes(const std::string& applied, const std::string& wanted);
// Call in the namespaces, after writing `wanted`. Only the clients whose access has changed are disconnected.
void reload_samba(const Settings& settings, const std::string& applied, const std::string& wanted, Changes& changes);

}  // namespace hapair::files
