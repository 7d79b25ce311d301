#include "agent/types/smb/smb_users.h"

#include <fmt/core.h>
#include <grp.h>
#include <pwd.h>
#include <sys/mount.h>
#include <unistd.h>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/files/state_folder.h"
#include "agent/types/smb/live_shares.h"
#include "agent/types/smb/pool_accounts.h"
#include "ccm/base/escape.h"
#include "ccm/base/join.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/replace_file.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::files {
namespace {

constexpr const char* kPoolAccounts = "/var/lib/samba/accounts";
constexpr const char* kRecordedUsers = "/var/lib/samba/users";
constexpr const char* kNoAccount = "4294967295";
// A user database that hangs must not make a start, a monitor or a stop time out.
constexpr std::chrono::seconds kUserDatabaseWait{8};

std::expected<Fd, std::string> lock_accounts() {
  return lock_file("/run/hapair/accounts.lock", std::chrono::seconds(10), "the accounts are being changed");
}

// A reader keeps the file that it has opened, so it never sees a part.
void cover(const std::string& name, const std::string& content, Changes& changes) {
  const std::string path = "/etc/" + name;
  const std::string own = std::string(kMarks) + "/" + name;
  if (content_of(path) == content) return;
  if (is_same_file(path, own)) ::umount2(path.c_str(), MNT_DETACH);
  changes.check(replace_file(own, content, Durability::until_reboot, 0644));
  changes.bind(own, path);
}

// The node's nscd would answer from the node's files.
void serve(const PoolAccounts& accounts, const NodeAccountFiles& node, Changes& changes) {
  ::unlink("/run/nscd");
  cover("passwd", accounts.passwd_with(node.passwd), changes);
  cover("group", accounts.group_with(node.group), changes);
}

// By the first field of each line, the number in the field `index`.
std::map<std::string, std::string> numbers_in(const std::string& text, std::size_t index = 1) {
  std::map<std::string, std::string> numbers;
  for (const std::string& line : split_trimmed(text, "\n")) {
    std::istringstream fields(line);
    std::string number;
    for (std::size_t field = 0; field <= index; ++field) std::getline(fields, number, ':');
    if (fields && parse_number<unsigned>(number)) numbers.try_emplace(line.substr(0, line.find(':')), number);
  }
  return numbers;
}

// In the form of /etc/passwd. Returns nothing if a user database does not answer.
std::optional<std::string> look_up(std::vector<std::string> names) {
  if (names.empty()) return "";
  names.insert(names.begin(), {"getent", "passwd", "--"});
  Child getent(std::move(names));
  const bool answered = getent.ends_within(kUserDatabaseWait);
  const bool ran = getent.wait() || getent.exit_status() == 2;  // a name was not found
  return answered && ran ? std::optional(getent.output()) : std::nullopt;
}

// `listed` has the format of smbpasswd, in which the flag D marks a disabled user.
std::set<std::string> numbers_without_login(std::map<std::string, std::string> known, const std::string& listed) {
  known.merge(numbers_in(listed));
  for (const std::string& line : split_trimmed(listed, "\n")) {
    const std::size_t flags = line.rfind(":[");
    if (flags != std::string::npos && !line.substr(flags, line.find(']', flags) - flags).contains('D'))
      known.erase(line.substr(0, line.find(':')));
  }
  std::set<std::string> numbers;
  for (const auto& [name, number] : known) numbers.insert(number);
  numbers.erase(kNoAccount);
  return numbers;
}

std::expected<void, std::string> save_and_serve(const PoolAccounts& accounts) {
  if (auto saved = replace_entry(kPoolAccounts, accounts.text(), Durability::on_disk); !saved) return saved;
  Changes changes;
  serve(accounts, NodeAccountFiles(), changes);
  if (changes.ok()) return {};
  return std::unexpected(changes.problem());
}

}  // namespace

void serve_pool_accounts(const NodeAccountFiles& node, Changes& changes) {
  if (!path_exists(kPoolAccounts)) return;
  const auto lock = lock_accounts();
  const auto accounts = PoolAccounts::parse(content_of(kPoolAccounts));
  changes.check(lock);
  changes.check(accounts);
  if (changes.ok() && !accounts->empty()) serve(*accounts, node, changes);
}

std::expected<void, std::string> add_pool_account(const std::string& pool, const std::string& user,
                                                  const std::vector<std::string>& groups) {
  if (!path_exists("/etc/samba/node.conf")) return std::unexpected("this pool has no SMB server");
  if (is_state_in_memory()) return std::unexpected("the pool is full; free some space, and restart its SMB resource");
  const auto lock = lock_accounts();
  if (!lock) return std::unexpected(lock.error());
  auto accounts = PoolAccounts::parse(content_of(kPoolAccounts));
  if (!accounts) return std::unexpected(accounts.error());
  if (!accounts->has_user(user) && (::getpwnam(user.c_str()) != nullptr || ::getgrnam(user.c_str()) != nullptr ||
                                    numbers_in(content_of(kRecordedUsers)).contains(user)))
    return std::unexpected(
        fmt::format("{} is an account of a node; choose another name, or give it a password with: "
                    "hapair pool exec {} -- smbpasswd -a {}",
                    shown(user), pool, shell_quoted(user)));
  for (const std::string& group : groups) {
    if (!accounts->has_group(group) && ::getgrnam(group.c_str()) != nullptr)
      return std::unexpected(shown(group) + " is a group of this node; choose another name");
  }
  if (auto added = accounts->add(user, groups); !added) return added;
  return save_and_serve(*accounts);
}

std::expected<void, std::string> disconnect_user(const std::string& user) {
  const std::map<std::string, std::string> recorded = numbers_in(content_of(kRecordedUsers));
  std::set<std::string> numbers;
  if (recorded.contains(user)) numbers.insert(recorded.at(user));
  if (const passwd* account = ::getpwnam(user.c_str())) numbers.insert(std::to_string(account->pw_uid));
  Changes changes;
  disconnect_users(numbers, changes);
  if (changes.ok()) return {};
  return std::unexpected("cannot end the connections of " + shown(user) + ": " + changes.problem());
}

std::expected<void, std::string> remove_pool_user(const std::string& pool, const std::string& user) {
  if (!path_exists("/etc/samba/node.conf")) return std::unexpected("this pool has no SMB server");
  const auto listed = Child({"pdbedit", "--list"}).wait();
  if (!listed) return std::unexpected(listed.error());
  const auto lock = lock_accounts();
  if (!lock) return std::unexpected(lock.error());
  auto accounts = PoolAccounts::parse(content_of(kPoolAccounts));
  if (!accounts) return std::unexpected(accounts.error());
  if (numbers_in(*listed).contains(user)) {
    if (const auto removed = Child({"pdbedit", "--delete", "--user=" + user}).wait(); !removed)
      return std::unexpected(removed.error());
  } else if (!accounts->has_user(user)) {
    return std::unexpected("this pool has no user " + shown(user) + "; see hapair pool list-users " + pool);
  }
  if (auto ended = disconnect_user(user); !ended || !accounts->has_user(user)) return ended;
  accounts->leave_groups(user);
  return save_and_serve(*accounts);
}

std::expected<std::string, std::string> list_pool_users() {
  if (!path_exists("/etc/samba/node.conf")) return std::unexpected("this pool has no SMB server");
  const auto listed = Child({"pdbedit", "--list", "--smbpasswd-style"}).wait();
  if (!listed) return listed;
  const auto accounts = PoolAccounts::parse(content_of(kPoolAccounts));
  if (!accounts) return std::unexpected(accounts.error());
  const std::set<std::string> disabled = numbers_without_login({}, *listed);
  std::string text = fmt::format("{:<20}  {:<8}  {:<8}  GROUPS\n", "USER", "LOGIN", "ACCOUNT");
  for (const auto& [name, number] : numbers_in(*listed)) {
    const std::string groups = joined(accounts->groups_of(name));
    text += fmt::format("{:<20}  {:<8}  {:<8}  {}\n", escaped(name),
                        disabled.contains(number) || number == kNoAccount ? "disabled" : "enabled",
                        accounts->has_user(name) ? "pool" : "node", groups.empty() ? "-" : groups);
  }
  return text;
}

bool record_users() {
  std::error_code no_passwords;
  std::error_code no_record;
  const auto changed = std::filesystem::last_write_time(std::string(kSambaState) + "/private/passdb.tdb", no_passwords);
  const auto recorded = std::filesystem::last_write_time(kRecordedUsers, no_record);
  if (no_passwords || (!no_record && changed <= recorded)) return true;
  Child pdbedit({"pdbedit", "--list", "--smbpasswd-style"});
  const bool answered = pdbedit.ends_within(kUserDatabaseWait);
  const auto listed = pdbedit.wait();
  if (!answered || !listed) return false;
  const std::map<std::string, std::string> known = numbers_in(content_of(kRecordedUsers));
  Changes changes;
  disconnect_users(numbers_without_login(known, *listed), changes);
  if (!changes.ok()) return false;
  std::string text;
  for (const auto& [name, number] : numbers_in(*listed)) {
    if (known.contains(name) || number != kNoAccount)
      text += fmt::format("{}:{}\n", name, known.contains(name) ? known.at(name) : number);
  }
  Changes().check(replace_entry(kRecordedUsers, text, Durability::on_disk, 0644));
  return true;
}

UserCheck check_users() {
  const PoolAccounts accounts = PoolAccounts::parse(content_of(kPoolAccounts)).value_or(PoolAccounts());
  const std::map<std::string, std::string> recorded = numbers_in(content_of(kRecordedUsers));
  std::vector<std::string> of_node;
  for (const auto& [name, number] : recorded) {
    if (!accounts.has_user(name)) of_node.push_back(name);
  }
  const std::optional<std::string> found = look_up(of_node);
  std::map<std::string, std::string> here = numbers_in(found.value_or("") + content_of("/etc/passwd"), 2);
  UserCheck check;
  check.complete = found.has_value();
  if (!found) check.warning = "a user database of this node does not answer, so its users' IDs are not checked";
  for (const auto& [name, number] : recorded) {
    const std::string id = here.contains(name) ? here[name] : here[in_lower_case(name)];
    if (id.empty() && !found) continue;  // a slow database must not lock out its users
    if (id == number) {
      if (!accounts.has_user(name)) check.node_accounts += fmt::format("{}:{}\n", name, number);
      continue;
    }
    if (check.warning.empty())
      check.warning = fmt::format(
          "{} cannot log in, because the pool knows this user by the ID {}; give the user that ID on this node", name,
          number);
    check.strangers.push_back(name);
  }
  return check;
}

}  // namespace hapair::files
