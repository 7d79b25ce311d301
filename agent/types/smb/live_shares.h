// Ends the access that connected clients of a running Samba server have lost. Call these in its namespaces.
#pragma once

#include <set>
#include <string>
#include <vector>
#include "agent/types/files/changes.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

struct ShareChanges {
  bool hosts = false;
  bool logins = false;                   // a name may now stand for another user
  std::vector<std::string> closed{};     // their open files may allow more than the share now does
  std::vector<std::string> rechecked{};  // smbd can tell which of their clients have other rights now
};
// Both are what testparm prints for a result of samba_config(). Pure.
ShareChanges share_changes(const std::string& applied, const std::string& wanted);
// The arguments are files; smbd reads `wanted`. Only the clients whose access has changed are disconnected.
void reload_samba(const Settings& settings, const std::string& applied, const std::string& wanted, Changes& changes);
// Closes each connection on which one of these users has logged in. They are given by number.
void disconnect_users(const std::set<std::string>& users, Changes& changes);

}  // namespace hapair::files
