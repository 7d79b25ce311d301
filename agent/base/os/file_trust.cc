#include "agent/base/os/file_trust.h"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "ccm/base/fd.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::agent {
namespace {

constexpr int kMostLinks = 40;  // the kernel's limit
constexpr int kNotExecutable = 126;
constexpr int kNotFound = 127;

struct stat status_of(const char* path) {
  struct stat info{};
  ::stat(path, &info);
  return info;
}

// In a user namespace, the real root appears only as the owner of "/".
bool others_can_change(const char* path, const struct stat& info) {
  static const struct stat kProgram = status_of("/proc/self/exe");
  static const struct stat kRoot = status_of("/");
  if (info.st_uid != 0 && info.st_uid != ::geteuid() && info.st_uid != kProgram.st_uid && info.st_uid != kRoot.st_uid)
    return true;
  // A link's mode means nothing, and only an entry's owner can replace it in a sticky folder.
  if (S_ISLNK(info.st_mode) || (S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0)) return false;
  const bool trusted_group = info.st_gid == 0 || info.st_gid == ::getegid() ||
                             (info.st_gid == kProgram.st_gid && (kProgram.st_mode & S_IWGRP) != 0);
  if ((info.st_mode & S_IWOTH) != 0) return true;
  // With an ACL, the group's bits are the limit for all of its users and groups.
  return (info.st_mode & S_IWGRP) != 0 &&
         (!trusted_group || ::getxattr(path, "system.posix_acl_access", nullptr, 0) > 0);
}

// Returns the first entry on the way to the file that others can change, or nothing.
std::string open_entry(const std::filesystem::path& path, int& links_left) {
  std::filesystem::path entry;
  for (const std::filesystem::path& part : path) {
    entry /= part;
    struct stat info{};
    if (::lstat(entry.c_str(), &info) != 0) break;
    if (others_can_change(entry.c_str(), info)) return entry;
    if (!S_ISLNK(info.st_mode) || --links_left < 0) continue;
    std::error_code ignored;
    if (auto found = open_entry(entry.parent_path() / std::filesystem::read_symlink(entry, ignored), links_left);
        !found.empty())
      return found;
  }
  return {};
}

}  // namespace

std::expected<void, std::string> check_trusted(const std::string& path) {
  int links_left = kMostLinks;
  const std::string entry = open_entry(path, links_left);
  if (entry.empty()) return {};
  const std::string word = shell_quoted(entry);
  return std::unexpected("other accounts can change " + path + "; move it, or run: chown -h root " + word +
                         " && chmod go-w " + word);
}

std::vector<std::string> scripts_in(const std::vector<std::string>& command) {
  constexpr std::array kInterpreters{"sh", "bash", "dash", "ksh", "zsh", "env", "python", "perl", "ruby", "expect"};
  std::vector<std::string> scripts;
  for (const std::string& word : command) {
    std::string name = word.substr(word.rfind('/') + 1);
    name.erase(name.find_last_not_of("0123456789.") + 1);
    if (!word.starts_with('/')) continue;
    scripts.push_back(word.substr(0, word.find(' ')));
    if (std::ranges::count(kInterpreters, name) == 0) break;
  }
  return scripts;
}

int run_if_trusted(const std::string& program) {
  if (const auto trusted = check_trusted(program); !trusted) {
    std::fprintf(stderr, "not started, because %s\n", trusted.error().c_str());
    return kNotExecutable;
  }
  // Unlike execl, this gives a script without "#!" to the shell.
  ::execlp(program.c_str(), program.c_str(), nullptr);
  const int status = errno == ENOENT ? kNotFound : kNotExecutable;
  std::fprintf(stderr, "%s\n", errno_text(program).c_str());
  return status;
}

}  // namespace hapair::agent
