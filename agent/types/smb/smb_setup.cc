// The checks, the recipe and the client commands for SMB.
#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <optional>
#include "agent/base/os/text.h"
#include "agent/storage/superblock.h"
#include "agent/types/address/address_setup.h"
#include "agent/types/files/file_server_setup.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "agent/types/smb/include_rules.h"
#include "agent/types/smb/included_shares.h"
#include "agent/types/smb/nested_shares.h"
#include "agent/types/smb/smb_clients.h"
#include "agent/types/smb/smb_include.h"
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/fd.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

// What the disk has, if the configuration leaves that open. "auto" if this node cannot read the disk. Empty if that is
// not judged here: hapaird must not wait for a disk, and the mount table shows a mounted file system.
std::string file_system_of(const ResourceConfig& mount, const Review& review) {
  if (std::string type = mount.parameter("fstype"); type != "auto") return type;
  if (review.depth == ReviewDepth::file || ::geteuid() != 0 ||
      agent::Resolver(agent::usages_in({*review.pool})).mount_at(mount.parameter("directory")) != nullptr)
    return {};
  const std::string found = agent::read_superblock(agent::device_behind_tag(mount.parameter("device"))).type;
  return found.empty() ? "auto" : found;
}

// Samba's syncops:onmeta is no remedy, because it flushes only a share's top folder.
void check_durable_mounts(const std::string& directory, Review& review) {
  for (const ResourceConfig& mount : review.pool->resources) {
    const std::string point = mount.parameter("directory");
    if (!files::lies_in(point, directory) && !files::lies_in(directory, point)) continue;
    const std::string type = file_system_of(mount, review);
    if (type == "btrfs")
      review.problem("directory", point +
                                      " is on Btrfs, which can lose acknowledged renames, removals and new folders; "
                                      R"(use XFS, ext4 or ZFS, or accept that with "durable": false)");
    if (type == "auto")
      review.problem("directory", "this node cannot tell whether the file system for " + point +
                                      " keeps acknowledged changes; name its type in place of auto");
  }
}

// Without `include`, the rules judge what the running server has saved. Only that can resolve the links on the pool.
std::vector<files::IncludedShare> shares_to_check(const ResourceConfig& resource, const files::SmbServer& server,
                                                  const std::optional<files::SmbInclude>& include) {
  std::vector<files::IncludedShare> saved = files::saved_included_shares(resource.settings());
  if (!include) return saved;
  std::vector<files::IncludedShare> shares = files::included_shares(server, *include);
  for (files::IncludedShare& share : shares) {
    const auto running = std::ranges::find(saved, share.name, &files::IncludedShare::name);
    if (running != saved.end() && running->path == share.path) share = *running;
  }
  return shares;
}

void check_included_settings(const ResourceConfig& resource, const files::SmbServer& server,
                             const std::optional<files::SmbInclude>& include, Review& review) {
  constexpr std::size_t kLargestBytes = std::size_t{1} << 20U;
  const std::string saved = files::refused_settings_file(resource.parameter("netns"));
  for (const std::string& sentence :
       include ? files::refused_settings(server, resource.parameter("directory"), include->text)
               : files::split_trimmed(read_file(saved, kLargestBytes).value_or(""), "\n"))
    review.problem("include", sentence);
  // Samba would ignore a misspelled restriction.
  constexpr std::string_view kUnknown = "Unknown parameter encountered: ";
  for (const std::string& line : files::split_trimmed(include ? include->parsed : "", "\n")) {
    if (line.starts_with(kUnknown))
      review.problem("include", "Samba has no setting " + line.substr(kUnknown.size()) + "; correct or remove it");
  }
  for (const std::string& sentence : include ? include->distrusted : std::vector<std::string>())
    review.problem("include", sentence);
}

// The server's namespace has only the mounts below `directory`, so any other folder is on the node's own disk.
void check_included_shares(const ResourceConfig& resource, const files::SmbServer& server,
                           const std::optional<files::SmbInclude>& include, Review& review) {
  agent::Resolver resolver(agent::usages_in({*review.pool}));
  const std::string directory = resolver.follow(resource.parameter("directory")).path;
  for (const files::IncludedShare& share : shares_to_check(resource, server, include)) {
    const std::string folder = resolver.follow(share.folder).path;
    if (files::lies_in(folder, directory + "/.hapair-smb")) {
      review.problem("include",
                     fmt::format("the included share {} would show Samba's secrets; give it another path", share.name));
    } else if (!files::lies_in(folder, directory)) {
      review.problem(
          "include",
          fmt::format("the included share {} lies in {}, outside {}, so clients would find other files "
                      "after a move; move its files there, and correct its path",
                      share.name, share.folder.empty() ? "a folder that depends on the user" : folder, directory));
    }
  }
}

// A file that Samba cannot read is reported as a need.
void check_include(const ResourceConfig& resource, const files::SmbServer& server, Review& review) {
  if (server.include.empty()) return;
  std::optional<files::SmbInclude> include;
  if (review.depth != ReviewDepth::file && server.include.starts_with('/')) {
    if (auto read = files::read_include(server.include)) include = std::move(*read);
  }
  check_included_settings(resource, server, include, review);
  check_included_shares(resource, server, include, review);
}

// Samba finds a handle's file by the name of its device in the mount table, so that must be equal on both nodes.
bool has_shared_device_name(const PoolConfig& pool) {
  using Kind = agent::Usage::Kind;
  return std::ranges::any_of(agent::usages_in({pool}), [](const agent::Usage& usage) {
    return usage.kind == Kind::active_volumes || usage.kind == Kind::volume_group || usage.kind == Kind::zfs_pool ||
           usage.kind == Kind::replica;
  });
}

class SmbSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (!resource.is("smb-server")) return;
    const auto parsed = files::parse_smb_server(resource.settings());
    check_file_server(resource, parsed.problems, parsed.clients, review);
    if (parsed.clients.empty() && parsed.problems.empty() &&
        std::ranges::count(resource.parameters, "clients", &agent::ParameterList::value_type::first) > 0)
      review.problem("clients", R"(an empty list admits every host; name the clients, or write "*" for all)");
    if (parsed.durable) check_durable_mounts(resource.parameter("directory"), review);
    if (parsed.persistent_handles && !has_shared_device_name(*review.pool))
      review.problem("persistent_handles", "a plain disk can have another name on each node; use LVM, ZFS or DRBD");
    for (const std::string& sentence : files::bypassed_shares(parsed.shares)) review.problem("shares", sentence);
    check_include(resource, parsed, review);
    if (!parsed.include.empty()) review.grant(parsed.include + " may grant more");
    std::string hosts;
    for (const files::ClientHost& client : parsed.clients) append_item(hosts, client.text);
    for (const files::SmbShare& share : parsed.shares)
      review.grant(fmt::format("{} may {} the share {}{}, from {}",
                               share.users.empty() ? "every user with a password" : joined(share.users),
                               share.read_only ? "read" : "read and write", share.name,
                               share.writers.empty() ? "" : ", and " + joined(share.writers) + " may write",
                               hosts.empty() ? "every host" : hosts));
  }

  ServiceKeys service() const override {
    return {"smb",
            false,
            {"clients", "share", "realm", "workgroup", "macs", "persistent_handles"},
            {"clients", "share"},
            "addresses, networks or host names",
            "192.0.2.21,192.0.2.128/25"};
  }

  Checked check_plan(const PlannedPool& pool) const override {
    for (const std::string key : {"macs", "persistent_handles"}) {
      if (const std::string value = pool.option_or(key, "false"); value != "true" && value != "false")
        return std::unexpected(key + ": " + not_allowed(value, "true or false"));
    }
    return {};
  }

  // A domain member needs its address first, to reach a domain controller before clients log in.
  void add_service(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    constexpr std::size_t kLongestServerName = 15;
    const std::string netns = "smb-" + pool.name;
    std::string name = pool.name.substr(0, kLongestServerName);
    std::ranges::replace_if(name, [](char c) { return c == '_' || c == '.'; }, '-');
    const bool member = !pool.option("realm").empty();
    if (member) add_addresses(recipe, "", netns, true);
    recipe.add("smb", "ocf:hapair:smb-server",
               {{"directory", in_json(pool.served_directory())},
                {"name", in_json(name)},
                {"netns", in_json(netns)},
                {"clients", in_json(pool.option("clients"))},
                {"realm", in_json(pool.option("realm"))},
                {"workgroup", in_json(pool.option("workgroup"))},
                {"macs", pool.option("macs") == "true" ? "true" : ""},
                {"persistent_handles", pool.option("persistent_handles") == "true" ? "true" : ""},
                {"shares", list_text(pool.option("share").empty() ? std::vector{pool.name} : pool.values("share"))}});
    if (!member) add_addresses(recipe, "smb", netns);
  }

  std::vector<ShareList> share_lists(const ResourceConfig&, const UsedNumbers&) const override {
    const auto name_of = [](const std::string& entry) {
      return std::string(trimmed(entry.substr(0, entry.find_first_of(":("))));
    };
    return {{.key = "share", .parameter = "shares", .name_of = name_of}, client_list("clients", true)};
  }

  ClientHelp client_help(const ResourceConfig& resource, const PoolConfig& pool,
                         const std::vector<std::string>& addresses, std::int64_t /*timeout_s*/) const override {
    if (resource.agent != "smb-server") return {};
    const files::SmbServer server = files::parse_smb_server(resource.settings());
    const std::string path = "//" + addresses.front() + "/" + share_for_clients(server).name;
    return {{smb_user_prompt(),
             fmt::format(R"(mount -t cifs {} /mnt/{} -o X-mount.mkdir,username="$smb_user",hard{})", shell_quoted(path),
                         pool.name.view(), server.persistent_handles ? ",persistenthandles" : "")}};
  }

  ClientGuide client_guide(const ResourceConfig& resource, const ClientRequest& request) const override {
    return resource.agent == "smb-server" ? smb_guide(resource, request) : ClientGuide();
  }
};

}  // namespace

const TypeSetup& smb_setup() {
  static const SmbSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
