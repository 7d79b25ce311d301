// The checks, the recipe and the client commands for NFS.
#include <fmt/core.h>
#include <filesystem>
#include <map>
#include <memory>
#include <sstream>
#include "agent/base/os/text.h"
#include "agent/types/address/address_setup.h"
#include "agent/types/files/file_server_setup.h"
#include "agent/types/nfs/export_ids.h"
#include "agent/types/nfs/nested_exports.h"
#include "agent/types/nfs/nfs_clients.h"
#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/nfs/nfs_options.h"
#include "agent/types/nfs/nfs_versions.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

// Each fsid must be unique across pools, because one node may serve them all. For several directories, the exportfs
// agent counts upward from the given fsid.
void check_fsids(const ResourceConfig& resource, Review& review) {
  const std::string given = resource.parameter("fsid") == "root" ? "0" : resource.parameter("fsid");
  auto number = parse_number<std::uint64_t>(given);
  std::istringstream directories(resource.parameter("directory"));
  for (std::string directory; !given.empty() && directories >> directory;) {
    const std::string fsid = number ? std::to_string((*number)++) : given;
    if (const std::string& first = review.first_user("fsid " + fsid, directory); first != directory)
      review.problem(
          "fsid",
          fmt::format("{} and {} both have fsid {}, so clients could reach the wrong one; give each directory its own",
                      first, directory, fsid));
  }
}

// Up to 0.4.0, every pool had this ID, and its folders' IDs depended only on their names.
constexpr const char* kFixedPoolId = "1";

std::string export_path_of(const std::string& line) {
  std::string_view rest = line;
  std::string path = std::filesystem::path(files::take_export_path(rest)).lexically_normal();
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

bool is_whole_pool(const std::string& line, const std::string& directory) {
  return export_path_of(line) == export_path_of(files::escaped_path(directory));
}

// By path. A folder whose ID was not generated has an empty one.
std::map<std::string, std::string> export_ids_in(const ResourceConfig& server) {
  std::map<std::string, std::string> ids;
  for (const std::string& line : files::entries_of(server.parameter("exports")))
    ids.try_emplace(export_path_of(line), files::generated_export_id(line));
  return ids;
}

std::vector<std::string> planned_exports(const PlannedPool& pool, const std::string& pool_id) {
  std::vector<std::string> lines = pool.values("export");
  for (std::string& line : lines) {
    const std::string path = export_path_of(line);
    if (const auto kept = pool.kept_identities.find(path); kept != pool.kept_identities.end())
      line = files::with_export_id(line, kept->second);
    else if (pool_id != kFixedPoolId && !is_whole_pool(line, pool.served_directory()))
      line = files::with_export_id(line, files::export_id_for(fmt::format("{}{}", pool_id, path)));
  }
  return lines;
}

ShareList export_list(const ResourceConfig& server) {
  auto ids = std::make_shared<std::map<std::string, std::string>>(export_ids_in(server));
  const auto entry_for = [ids, directory = server.parameter("directory")](const std::string& line) {
    if (is_whole_pool(line, directory)) return line;
    const auto [id, is_new] = ids->try_emplace(export_path_of(line));
    if (is_new) id->second = files::export_id_for(random_seed());
    return files::with_export_id(line, id->second);
  };
  return {.key = "export",
          .parameter = "exports",
          .name_of = export_path_of,
          .names_repeat = true,
          .entry_for = entry_for,
          .as_given = files::without_generated_id};
}

std::vector<std::string> mount_points_of(const PoolConfig& pool) {
  std::vector<std::string> points;
  for (const ResourceConfig& resource : pool.resources) {
    for (const agent::Usage& usage : agent::usages_of(resource)) {
      if (usage.kind == agent::Usage::Kind::mount_point)
        points.push_back(export_path_of(files::escaped_path(usage.name)));
    }
  }
  return points;
}

std::string rights_of(const files::NfsClient& client) {
  return client.host.text + (client.may_write() ? " (read and write" : " (read") +
         (client.may_be_root() ? ", as root)" : ")");
}

void review_export(const files::NfsExport& entry, const std::vector<files::Bypass>& bypasses, Review& review) {
  if (entry.clients.empty()) return;
  std::string text;
  for (const files::NfsClient& client : entry.clients) append_item(text, rights_of(client));
  const auto differs = [&first = entry.clients.front()](const files::NfsClient& client) {
    return client.may_write() != first.may_write() || client.may_be_root() != first.may_be_root();
  };
  if (std::ranges::any_of(entry.clients, differs)) text += "; the first that matches a host applies";
  for (const files::Bypass& bypass : bypasses)
    text += fmt::format("; also to {} through {}", rights_of(*bypass.client), bypass.above->path);
  if (bypasses.size() == files::NestedExports::kMostBypasses) text += "; and possibly to more";
  review.grant(entry.path + " is exported to " + text);
  if (bypasses.empty()) return;
  // The text names no client. Otherwise the removal of one would make it a new problem, and be refused.
  review.problem("exports", entry.path +
                                " gives some clients less than they get through an export above it; add that export's "
                                "clients to its list with the same options, or export folders side by side");
}

class NfsSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (resource.is("exportfs")) check_fsids(resource, review);
    if (!resource.is("nfs-server")) return;
    const auto parsed = files::parse_exports(resource.settings());
    check_file_server(resource, parsed.problems, files::client_hosts(parsed.exports), review);
    if (const auto versions = files::parse_nfs_versions(resource.parameter("versions")); !versions)
      review.problem("versions", versions.error());
    for (const std::string& warning : files::export_warnings(parsed.exports)) review.warn("exports", warning);
    const files::NestedExports nested(parsed.exports, mount_points_of(*review.pool));
    for (const files::NfsExport& entry : parsed.exports) review_export(entry, nested.bypasses_of(entry), review);
  }

  ServiceKeys service() const override {
    return {"nfs",
            false,
            {"clients", "export", "serial", "versions"},
            {"clients", "export", "versions"},
            "addresses, networks or host names",
            "192.0.2.21,192.0.2.128/25"};
  }

  Checked check_plan(const PlannedPool& pool) const override {
    if (const std::string serial = pool.option("serial"); !serial.empty() && parse_number<std::int32_t>(serial) < 1)
      return std::unexpected("serial: " + not_allowed(serial, "the number that hapair pool remove has printed"));
    if (const auto versions = files::parse_nfs_versions(pool.option("versions")); !versions)
      return std::unexpected("versions: " + versions.error());
    return {};
  }

  void add_service(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    const std::string netns = "nfs-" + pool.name;
    const std::string clients = pool.option("clients");
    const bool has_datasets = !pool.zfs.empty() && !clients.empty();
    const std::string id = pool.option("serial").empty() ? files::export_id_for(pool.seed) : pool.option("serial");
    const std::string options = "rw,sync,no_subtree_check,fsid=" + id + (has_datasets ? ",crossmnt" : "");
    recipe.add("nfs", "ocf:hapair:nfs-server",
               {{"directory", in_json(pool.served_directory())},
                {"clients", in_json(clients)},
                {"options", has_datasets || id != kFixedPoolId ? in_json(options) : ""},
                {"ip", in_json(pool.address())},
                {"netns", in_json(netns)},
                {"versions", in_json(pool.option_or("versions", files::kNewPoolVersions))},
                {"exports", list_text(planned_exports(pool, id))}});
    add_addresses(recipe, "nfs", netns);
  }

  void keep_identity(const ResourceConfig& old, PlannedPool& pool) const override {
    if (!old.is("nfs-server")) return;
    pool.kept_settings["versions"] = old.parameter("versions");
    if (!pool.option("serial").empty()) return;
    const std::string options = old.parameter("options");
    pool.options["serial"] = {options.empty() ? kFixedPoolId : files::value_of(options, "fsid")};
    pool.kept_identities = export_ids_in(old);
  }

  std::vector<ShareList> share_lists(const ResourceConfig& resource, const UsedNumbers&) const override {
    return {export_list(resource), client_list("clients", false)};
  }

  ClientHelp client_help(const ResourceConfig& resource, const PoolConfig& pool,
                         const std::vector<std::string>& addresses, std::int64_t /*timeout_s*/) const override {
    if (resource.agent != "nfs-server") return {};
    const auto exports = files::parse_exports(resource.settings()).exports;
    const std::string path = exports.empty() ? resource.parameter("directory") : exports.front().path;
    return {{fmt::format("mount -t nfs -o X-mount.mkdir {} /mnt/{}",
                         shell_quoted(in_brackets(addresses.front()) + ":" + path), pool.name.view())}};
  }

  ClientGuide client_guide(const ResourceConfig& resource, const ClientRequest& request) const override {
    return resource.agent == "nfs-server" ? nfs_guide(resource, request) : ClientGuide();
  }
};

}  // namespace

const TypeSetup& nfs_setup() {
  static const NfsSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
