// The preparation and the recipe for ZFS.
#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "agent/types/zfs/zfs_members.h"

namespace hapair::cli {
namespace {

// These steps are not marked urgent, because `hapair check` has its own findings for volatile caches.
void plan_write_caches(const agent::PoolList& pools, Steps& steps) {
  const agent::ToolReports reports = agent::ask_tools(agent::usages_in(pools));
  for (const agent::VolatileCache& cache : agent::find_volatile_caches(pools, reports)) {
    if (cache.command.empty()) continue;
    steps.push_back(
        {.what = fmt::format("make {} acknowledge only durable writes ({})", cache.command.back(), cache.command.at(2)),
         .command = cache.command});
  }
}

// Samba maps Windows ACLs to POSIX ACLs, which ZFS does not store by default. Only the node with the pool can do this.
void plan_acls(const agent::PoolList& pools, Steps& steps) {
  const std::set<std::string> shared =
      values_in(pools, "directory", [](const ResourceConfig& each) { return each.is("smb-server"); });
  for (const agent::MountEntry& mount : agent::read_mount_table()) {
    if (mount.type != "zfs" || !shared.contains(mount.point) || !mount.super_options.contains("noacl")) continue;
    steps.push_back({.what = "let " + mount.source + " store ACLs",
                     .command = {"zfs", "set", "acltype=posix", "xattr=sa", mount.source}});
  }
}

// The ZFS resource agent imports a ZFS pool without a cache file. So a pool with a cache file was imported manually.
void plan_zfs_pool(const std::string& pool, Steps& steps) {
  if (::access("/sys/module/zfs", F_OK) != 0) return;
  if (answer_of({"zpool", "get", "-H", "-o", "value", "cachefile", "--", pool}).value_or("none") == "none") return;
  steps.push_back({.what = "export the ZFS pool " + pool + ", which this node would import at boot",
                   .command = {"zpool", "export", "--", pool},
                   .remedy = "stop whatever uses the pool",
                   .urgent = true});
}

// ZFS creates partitions 1 and 9 on a whole disk. The other node cannot import the pool until it rereads the table.
void plan_zfs_partitions(Steps& steps) {
  for (const std::string& name : names_in("/sys/block")) {
    const std::string disk = "/sys/block/" + name + "/";
    const bool unused = path_exists(disk + "device") && names_in(disk + "holders").empty();
    if (!unused || path_exists(disk + name + "9") || path_exists(disk + name + "p9")) continue;
    const std::string table = answer_of({"partx", "--noheadings", "-o", "NR,NAME", "/dev/" + name}).value_or("");
    if (!table.starts_with("1zfs-") || !table.ends_with('9')) continue;
    steps.push_back({.what = "read the ZFS partitions of /dev/" + name + ", which this node has not seen yet",
                     .command = {"blockdev", "--rereadpt", "/dev/" + name},
                     .remedy = "stop whatever uses the disk, or reboot this node",
                     .urgent = true});
  }
}

// A volume reserves more than its size, and ZFS keeps at least 128 MiB for itself.
void create_volumes(const std::string& pool, NewStorage& storage) {
  constexpr std::uint64_t kKeptMiB = 192;
  const std::uint64_t usable_mib = std::max(storage.bytes >> 20U, kKeptMiB) - kKeptMiB;
  for (const auto& [name, mib] : storage.add_volumes_in("/dev/zvol/" + pool + "/", usable_mib)) {
    storage.commands.push_back(
        {"zfs", "create", "-p", "-o", "sync=always", "-V", fmt::format("{}M", mib), fmt::format("{}/{}", pool, name)});
  }
}

// The configuration names only the served folder, so that decides the dataset's name.
void create_datasets(const std::string& pool, NewStorage& storage) {
  for (const ResourceConfig& server : storage.pool->resources) {
    const std::string folder = server.parameter("directory");
    if (folder.empty() || agent::type_of(server).traits.service.empty()) continue;
    const bool inside = agent::contains_location("/" + pool, folder);
    const std::string dataset = inside ? folder.substr(1) : pool + "/data";
    if (dataset != pool) storage.commands.push_back({"zfs", "create", "-p", dataset});
    if (!inside) storage.commands.push_back({"zfs", "set", "mountpoint=" + folder, dataset});
    if (!agent::type_of(server).synchronous_folder(server).empty())
      storage.commands.push_back({"zfs", "set", "sync=always", dataset});
  }
}

// A whole disk's path leads to its first partition, but ZFS can relabel it only under the name without that suffix.
std::string expandable_path(const std::string& path, const std::vector<std::string>& short_names) {
  const std::string folder = path.substr(0, path.rfind('/') + 1);
  for (const char* suffix : {"", "-part1", "p1", "1"}) {
    const auto name =
        std::ranges::find_if(short_names, [&](const std::string& each) { return folder + each + suffix == path; });
    if (name != short_names.end()) return folder + *name;
  }
  return path;
}

// A disk that is offline stays so. Cache disks and spares, which are listed last, cannot be expanded.
Checked expand_zfs_pool(const std::string& pool, Growth& growth) {
  const std::vector<std::string> size{"zpool", "list", "-Hp", "-o", "size", "--", pool};
  const auto old_bytes = number_from(size);
  const auto words = words_from({"zpool", "status", "-P", "--", pool});
  if (!old_bytes || !words) return std::unexpected(words ? old_bytes.error() : words.error());
  const auto short_names = words_from({"zpool", "status", "--", pool});
  if (!short_names) return std::unexpected(short_names.error());
  for (auto word = std::ranges::find(*words, "CKSUM"); words->end() - word > 1; ++word) {
    if ((*word == "cache" || *word == "spares") && word[1].starts_with('/')) break;
    if (!word->starts_with('/') || word[1] != "ONLINE") continue;
    if (const auto done = words_from({"zpool", "online", "-e", pool, expandable_path(*word, *short_names)}); !done)
      return std::unexpected(done.error());
  }
  if (const auto done = words_from({"zpool", "sync", pool}); !done) return std::unexpected(done.error());
  growth.record("The ZFS pool " + pool, *old_bytes, number_from(size).value_or(0));
  if (agent::service_of(*growth.pool).serves_blocks)
    growth.advice.push_back("To give space to a volume of " + pool + ", use zfs set volsize=SIZE.");
  return {};
}

class ZfsSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    const std::string pool = resource.parameter("pool");
    if (!resource.is("ZFS") || pool.empty()) return;
    if (!is_volume_name(pool) && !letters_and(pool, "._:"))
      review.problem("pool", not_allowed(pool, "the name of a ZFS pool, such as tank"));
    if (std::ranges::count(agent::usages_in({*review.pool}), "/dev/zvol/" + pool, &agent::Usage::name) > 0)
      review.problem("", fmt::format("/dev/zvol/{0} is not a volume; name one, such as /dev/zvol/{0}/data", pool));
  }

  Taken<std::vector<std::string>> implied_files(const ResourceConfig& resource) const override {
    constexpr std::string_view kFileScheme = "file://";
    const std::string pool = resource.parameter("pool");
    if (!resource.is("ZFS")) return {};
    const agent::ProcessResult listed = agent::is_zfs_pool_imported(pool)
                                            ? agent::run_tool(agent::key_list_command(pool), std::chrono::seconds(60))
                                            : agent::ProcessResult();
    if (!listed.succeeded() || listed.out.empty())
      return std::unexpected("the keys of the ZFS pool " + pool + ", if it has any: it is not imported");
    std::vector<std::string> keys;
    for (const std::string& location : parts_of(listed.out, '\n')) {
      if (location.starts_with(kFileScheme)) keys.push_back(location.substr(kFileScheme.size()));
    }
    return keys;
  }

  void prepare(const ccm::PairConfig&, const agent::PoolList& pools, Steps& steps) const override {
    const auto names = values_in(pools, "pool", [](const ResourceConfig& each) { return each.is("ZFS"); });
    if (names.empty()) return;
    for (PreparationStep& step : steps) {
      if (step.command == agent::Lines{"modprobe", "zfs"})
        step.remedy = "install the packages zfs-dkms and linux-headers-amd64";
    }
    plan_write_caches(pools, steps);
    plan_acls(pools, steps);
    for (const std::string& name : names) plan_zfs_pool(name, steps);
    plan_zfs_partitions(steps);
  }

  void create_storage(const ResourceConfig& resource, NewStorage& storage) const override {
    if (!resource.is("ZFS")) return;
    const std::string pool = resource.parameter("pool");
    storage.commands.push_back({"zpool", "create", "-o", "cachefile=none", "-o", "ashift=12", "-O", "acltype=posix",
                                "-O", "xattr=sa", pool, storage.disk});
    storage.closing = {"zpool", "export", pool};
    create_volumes(pool, storage);
    create_datasets(pool, storage);
  }

  Checked grow(const ResourceConfig& resource, Growth& growth) const override {
    return resource.is("ZFS") ? expand_zfs_pool(resource.parameter("pool"), growth) : Checked();
  }

  // On DRBD, the local disk has the pool's labels too, so the import must not search.
  void add_resources(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    if (pool.zfs.empty()) return;
    recipe.add("zfs", "ocf:hapair:ZFS",
               {{"pool", in_json(pool.storage().name)},
                {"importargs", pool.drbd.empty() ? "" : in_json("-d " + pool.drbd_device)}});
  }
};

}  // namespace

const TypeSetup& zfs_setup() {
  static const ZfsSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
