// hapair-files: the actions of the resource agents filesystem, nfs-server, smb-server and systemd-timer. It reads the
// resource's parameters from OCF_RESKEY_* in the environment, and exits with an OCF status.
#include <sys/mman.h>
#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "agent/types/filesystem/mount_action.h"
#include "agent/types/job/job_agent.h"
#include "agent/types/nfs/nfs_server.h"
#include "agent/types/smb/smb_server.h"
#include "agent/types/smb/smb_users.h"
#include "agent/types/zfs/dataset_copies.h"
#include "agent/types/zfs/pool_holders.h"
#include "ccm/base/escape.h"

namespace hapair::files {
namespace {

std::string variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

std::string parameter(std::string_view name) { return variable("OCF_RESKEY_" + std::string(name)); }

OcfResult act(const std::string& agent, const std::string& action) {
  if (agent == "filesystem") return run_mount_action(action, parameter);
  if (agent == "systemd-timer") return job::run_job_action(action, parameter, variable("OCF_RESOURCE_INSTANCE"));
  if (agent == "nfs-server") return run_nfs_action(action, parameter, variable("OCF_RESOURCE_INSTANCE"));
  if (agent == "smb-server") return run_smb_action(action, parameter, variable("OCF_RESOURCE_INSTANCE"));
  return {OcfCode::unimplemented,
          "usage: hapair-files filesystem|nfs-server|smb-server|systemd-timer ACTION; these agents run this program"};
}

std::string read_password(const char* prompt) {
  std::string line;
  if (::isatty(STDIN_FILENO) != 1) {
    std::getline(std::cin, line);
    if (line.ends_with('\r')) line.pop_back();
    return line;
  }
  const char* typed = ::getpass(prompt);
  return typed == nullptr ? "" : typed;
}

int refuse(const std::string& problem) {
  std::fprintf(stderr, "%s\n", escaped(problem).c_str());
  return 1;
}

// `hapair pool add-user` runs this in the server's namespaces. The password comes first, so that a typo changes
// nothing.
int add_user(const std::string& pool, const std::string& user, const std::vector<std::string>& groups) {
  const std::string password = read_password("Password: ");
  if (password.empty() || password != read_password("Repeat it: "))
    return refuse("give the same password twice; nothing was changed");
  if (const auto added = add_pool_account(pool, user, groups); !added) return refuse(added.error());
  const std::string input = password + "\n" + password + "\n";
  const Fd file(::memfd_create("password", MFD_CLOEXEC));
  if (::pwrite(file.get(), input.data(), input.size(), 0) <= 0) return refuse(errno_text("cannot run smbpasswd"));
  const auto said = Child({"smbpasswd", "-sa", user}, file.get()).wait();
  const auto ended = disconnect_user(user);  // the groups have changed in any case
  if (!said || !ended) return refuse(said ? ended.error() : said.error());
  std::fputs(said->c_str(), stdout);
  return 0;
}

int run(const std::vector<std::string>& words) {
  if (words.size() >= 3 && words[0] == "add-user")
    return add_user(words[1], words[2], {words.begin() + 3, words.end()});
  if (words.size() == 1 && words[0] == "list-users") {
    const auto listed = list_pool_users();
    if (listed) std::fputs(listed->c_str(), stdout);
    return listed ? 0 : refuse(listed.error());
  }
  if (words.size() == 3 && words[0] == "remove-user") {
    const auto removed = remove_pool_user(words[1], words[2]);
    return removed ? 0 : refuse(removed.error());
  }
  if (words.size() == 3 && words[0] == "begin-job") return job::begin_run(words[1], words[2]) ? 0 : 1;
  if (words.size() == 2 && words[0] == "end-job") {
    job::end_run(words[1], {variable("SERVICE_RESULT"), variable("EXIT_CODE"), variable("EXIT_STATUS")});
    return 0;
  }
  if (!words.empty() && words[0] == "detach-datasets") {  // for the ZFS agent
    detach_dataset_copies(std::cin, {words.begin() + 1, words.end()});
    return 0;
  }
  if (words.size() >= 2 && words[0] == "name-holders") {  // likewise
    std::puts(escaped(name_pool_holders(words[1], {words.begin() + 2, words.end()})).c_str());
    return 0;
  }
  const OcfResult result = words.size() == 2 ? act(words[0], words[1]) : act("", "");
  if (!result.reason.empty()) std::fprintf(stderr, "ocf-exit-reason:%s\n", escaped(result.reason).c_str());
  return std::to_underlying(result.code);
}

}  // namespace
}  // namespace hapair::files

int main(int argc, char** argv) { return hapair::files::run({argv + 1, argv + argc}); }
