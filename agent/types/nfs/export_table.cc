#include "agent/types/nfs/export_table.h"

#include <fmt/core.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <algorithm>
#include <expected>
#include <filesystem>
#include <map>
#include <set>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/nfs/nfs_options.h"

namespace hapair::files {
namespace {

// A client that may write to the folder above could replace the folder with a link to any other on the node.
std::string folder_problem(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error || !std::filesystem::is_directory(real, error)) return shown(path) + " is not a folder; create it";
  return real == path ? "" : shown(path) + " leads through a symbolic link; export the folder itself";
}

bool is_own_file_system(const std::string& path) {
  struct stat folder{};
  struct stat above{};
  return ::stat(path.c_str(), &folder) == 0 && ::stat((path + "/..").c_str(), &above) == 0 &&
         folder.st_dev != above.st_dev;
}

// Without the check, a client of a folder can guess the handle of any file on that file system. ZFS cannot find a
// file's folder from its handle, so the check would make each open file stale at a move.
std::expected<bool, std::string> needs_subtree_check(const NfsExport& entry, const std::set<std::string>& unchecked) {
  constexpr long kZfsMagic = 0x2fc12fc1;
  if (entry.folder.empty()) return false;
  if (entry.must_be_mount_point() && !is_own_file_system(entry.path))
    return std::unexpected(shown(entry.path) + " has the option mountpoint, but no file system is mounted there");
  if (unchecked.contains(entry.folder)) return false;
  if (struct statfs info{}; ::statfs(entry.path.c_str(), &info) != 0 || info.f_type != kZfsMagic) return true;
  const auto opts_out = [](const NfsClient& client) {
    return last_of(client.options, "subtree_check", "no_subtree_check") == "no_subtree_check";
  };
  if (is_own_file_system(entry.path) || std::ranges::all_of(entry.clients, opts_out)) return false;
  return std::unexpected(shown(entry.path) +
                         " is not a dataset, so its clients could reach the files around it; create it "
                         "with zfs create, or accept that with no_subtree_check");
}

class ClientResolver {
 public:
  // An address that is listed itself keeps its own options.
  std::vector<NfsClient> resolve(const NfsExport& entry, bool checks_subtree, std::vector<std::string>& unresolved) {
    std::set<std::string> seen;
    for (const NfsClient& client : entry.clients) seen.insert(client.host.text);
    std::vector<NfsClient> clients;
    for (const NfsClient& client : entry.clients) {
      const bool needs_fsid = !entry.fsid.empty() && value_of(client.options, "fsid").empty();
      const std::string options = (checks_subtree ? "sync,subtree_check" : "sync,no_subtree_check") +
                                  (needs_fsid ? ",fsid=" + entry.fsid : "") +
                                  (client.options.empty() ? "" : "," + client.options);
      if (client.host.kind != ClientHost::Kind::name) {
        clients.push_back({client.host, options});
        continue;
      }
      for (const std::string& address : addresses(client.host.text, unresolved)) {
        if (seen.insert(address).second) clients.push_back({{ClientHost::Kind::address, address}, options});
      }
    }
    return clients;
  }

 private:
  const std::vector<std::string>& addresses(const std::string& name, std::vector<std::string>& unresolved) {
    const auto [known, is_new] = addresses_.try_emplace(name);
    if (!is_new) return known->second;
    if (auto found = addresses_of(name)) {
      known->second = std::move(*found);
    } else {
      unresolved.push_back(
          fmt::format("the client {} has no access, because its name does not resolve: {}", name, found.error()));
    }
    return known->second;
  }

  std::map<std::string, std::vector<std::string>> addresses_;  // by name
};

// An empty file system covers the state for the clients of the whole pool, once root on one of them is root here.
// Without an export of its own, nfsd would show what lies below it.
void add_state_cover(const std::string& directory, ExportTable& table) {
  const auto whole = std::ranges::find(table.exports, "", &NfsExport::folder);
  NfsExport cover{directory + "/.hapair-nfs", "/.hapair-nfs", "", {}};
  struct statfs info{};
  if (whole == table.exports.end() || !folder_problem(cover.path).empty() || ::statfs(cover.path.c_str(), &info) != 0)
    return;
  if (info.f_type != TMPFS_MAGIC && std::ranges::none_of(whole->clients, &NfsClient::may_be_root)) return;
  for (const NfsClient& client : whole->clients)
    cover.clients.push_back(
        {client.host, "sync,no_subtree_check,fsid=" + fsid_of(cover.folder) + ",ro,nohide,insecure,all_squash"});
  table.exports.push_back(std::move(cover));
}

using Grant = std::pair<std::string, std::string>;  // a path and a client

// The options of each grant in a table of "PATH CLIENT(OPTIONS)..." lines. exportfs ignores the case of a client.
std::map<Grant, std::string> grants_in(std::string_view table) {
  std::map<Grant, std::string> grants;
  for (const std::string& line : entries_of(table)) {
    const std::vector<std::string> words = split_trimmed(line, " \t");
    for (std::size_t i = 1; i < words.size(); ++i) {
      const std::size_t open = words[i].rfind('(');
      if (open == std::string::npos) continue;
      grants[{unescaped_path(words[0]), in_lower_case(words[i].substr(0, open))}] =
          words[i].substr(open + 1, words[i].size() - open - 2);
    }
  }
  return grants;
}

bool allows_writes(const std::string& options) { return last_of(options, "rw", "ro") == "rw"; }

std::string kernel_difference(const std::map<Grant, std::string>& wanted, std::string_view kernel) {
  std::map<std::string, bool> writable;  // by path
  for (const auto& [grant, options] : wanted) writable[grant.first] |= allows_writes(options);
  for (const auto& [grant, options] : grants_in(kernel)) {
    if (options.contains("v4root") || grant.second == "-test-client-") continue;
    bool allowed = false;
    for (std::string path = grant.first; !allowed && path.contains('/'); path.erase(path.rfind('/'))) {
      const auto entry = writable.find(path);
      allowed = entry != writable.end() && (entry->second || !allows_writes(options));
    }
    if (!allowed) return fmt::format("the kernel exports {} with more access than is configured", shown(grant.first));
  }
  return {};
}

}  // namespace

ExportTable resolve_exports(const Settings& settings, const std::set<std::string>& unchecked) {
  NfsExports parsed = parse_exports(settings);
  ExportTable table;
  for (const SettingProblem& problem : parsed.problems) {
    if (!problem.tolerated) table.problems.push_back(problem.parameter + ": " + problem.text);
  }
  std::error_code ignored;
  std::string directory = std::filesystem::weakly_canonical(settings("directory") + "/.", ignored);
  directory.erase(directory.find_last_not_of('/') + 1);
  ClientResolver resolver;
  for (NfsExport& entry : parsed.exports) {
    entry.path = directory + entry.folder;
    if (std::string problem = folder_problem(entry.path); !problem.empty()) {
      table.problems.push_back(std::move(problem));
      continue;
    }
    const auto checks_subtree = needs_subtree_check(entry, unchecked);
    if (!checks_subtree) {
      table.problems.push_back(checks_subtree.error());
      continue;
    }
    entry.clients = resolver.resolve(entry, *checks_subtree, table.unresolved);
    if (!entry.clients.empty()) table.exports.push_back(std::move(entry));
  }
  add_state_cover(directory, table);
  return table;
}

std::string exports_file(const ExportTable& table) {
  std::string text;
  for (const std::string& problem : table.problems) text += "# refused: " + problem + "\n";
  for (const std::string& sentence : table.unresolved) text += "# unresolved: " + sentence + "\n";
  for (const NfsExport& entry : table.exports) text += export_text(entry) + "\n";
  return text;
}

std::string export_difference(std::string_view wanted, std::string_view etab, std::string_view kernel) {
  const std::map<Grant, std::string> configured = grants_in(wanted);
  std::map<Grant, std::string> present = grants_in(etab);
  for (const auto& [grant, options] : configured) {
    const auto found = present.extract(grant);
    if (!found) return fmt::format("{} is not exported to {}", shown(grant.first), grant.second);
    for (const auto& [usual, other] : {std::pair{"ro", "rw"},
                                       {"sync", "async"},
                                       {"root_squash", "no_root_squash"},
                                       {"no_subtree_check", "subtree_check"}}) {
      if ((last_of(options, usual, other) == other) != (last_of(found.mapped(), usual, other) == other))
        return fmt::format("{} is exported to {} with other options", shown(grant.first), grant.second);
    }
  }
  if (present.empty()) return kernel_difference(configured, kernel);
  return fmt::format("{} is exported to {}, which is not configured", shown(present.begin()->first.first),
                     shown(present.begin()->first.second));
}

}  // namespace hapair::files
