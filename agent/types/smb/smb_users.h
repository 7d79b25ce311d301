// The local users of a running SMB server. Call these in its namespaces.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/types/files/changes.h"

namespace hapair::files {

inline constexpr const char* kSambaState = "/var/lib/samba";

// Read on the node, because the pool's accounts cover both files in the namespace.
struct NodeAccountFiles {
  std::string passwd = content_of("/etc/passwd");
  std::string group = content_of("/etc/group");
};

// Makes the pool's accounts known. Repeat it, because a change on the node removes the mounts.
void serve_pool_accounts(const NodeAccountFiles& node, Changes& changes);
std::expected<void, std::string> add_pool_account(const std::string& pool, const std::string& user,
                                                  const std::vector<std::string>& groups);
// Takes the password and the groups, and ends the connections. The number stays taken, because files may have it.
std::expected<void, std::string> remove_pool_user(const std::string& pool, const std::string& user);
// A line for each user who has a password, with the groups that the pool keeps.
std::expected<std::string, std::string> list_pool_users();
// A connection keeps the rights that its user had at the login.
std::expected<void, std::string> disconnect_user(const std::string& user);

// Files record their owner by number, so the pool remembers the number of each user who has a password. It also
// disconnects those who have been removed or disabled. Returns false if it cannot do both.
bool record_users();

struct UserCheck {
  std::vector<std::string> strangers;  // they have another number here, and would get someone else's files
  std::string warning;                 // for the first of them
  std::string node_accounts;           // a line "NAME:NUMBER" for each other user whose account is not on the pool
  bool complete = true;                // otherwise a user database has not answered, and its users are unchecked
};
UserCheck check_users();

}  // namespace hapair::files
