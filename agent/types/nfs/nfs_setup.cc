// The checks, the recipe and the client commands for NFS.
#include <fmt/core.h>
#include <sstream>
#include "agent/base/os/text.h"
#include "agent/types/address/address_setup.h"
#include "agent/types/files/file_server_setup.h"
#include "agent/types/nfs/nfs_exports.h"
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

// With neither clients nor exports, the directory is exported to the subnets of the addresses.
bool exports_to_subnets(const PlannedPool& pool) {
  return pool.option("clients").empty() && pool.option("export").empty();
}

class NfsSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (resource.is("exportfs")) check_fsids(resource, review);
    if (!resource.is("nfs-server")) return;
    const auto parsed = files::parse_exports(resource.settings());
    check_file_server(resource, parsed.problems, files::client_hosts(parsed.exports), review);
    for (const std::string& warning : files::export_warnings(parsed.exports)) review.warn("exports", warning);
    for (const files::NfsExport& entry : parsed.exports) {
      std::string clients;
      for (const files::NfsClient& client : entry.clients)
        append_item(clients, client.host.text + (client.may_write() ? " (read and write" : " (read") +
                                 (client.may_be_root() ? ", as root)" : ")"));
      review.grant(entry.path + " is exported to " + clients);
    }
  }

  ServiceKeys service() const override { return {"nfs", false, {"clients", "export"}, {"clients", "export"}}; }

  Checked check_plan(const PlannedPool& pool) const override {
    for (const PlannedAddress& address : pool.addresses) {
      if (!exports_to_subnets(pool)) continue;
      if (address.prefix_length.empty())
        return std::unexpected("ip: " +
                               not_allowed(address.ip, "an address with its prefix, which says who may mount"));
      const int length = std::stoi(address.prefix_length);
      if (address.ip.contains(':') ? length < 32 || length == 128 : length < 8 || length == 32)
        return std::unexpected(
            fmt::format("ip: the pool would be exported to {}; correct the prefix length, or give clients=",
                        subnet_of(address.ip, length)));
    }
    return {};
  }

  void add_service(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    const std::string netns = "nfs-" + pool.name;
    std::string clients = pool.option("clients");
    for (const PlannedAddress& address : pool.addresses) {
      if (exports_to_subnets(pool)) append_item(clients, subnet_of(address.ip, std::stoi(address.prefix_length)), " ");
    }
    const bool has_datasets = !pool.zfs.empty() && !clients.empty();
    recipe.add("nfs", "ocf:hapair:nfs-server",
               {{"directory", in_json(pool.served_directory())},
                {"clients", in_json(clients)},
                {"options", has_datasets ? "\"rw,sync,no_subtree_check,fsid=1,crossmnt\"" : ""},
                {"ip", in_json(pool.address())},
                {"netns", in_json(netns)},
                {"exports", list_text(pool.values("export"))}});
    add_addresses(recipe, "nfs", netns);
  }

  std::vector<ShareList> share_lists(const ResourceConfig&) const override {
    const auto path_of = [](const std::string& line) {
      std::string_view rest = line;
      return files::take_export_path(rest);
    };
    return {{.key = "export", .parameter = "exports", .name_of = path_of, .names_repeat = true},
            client_list("clients", false)};
  }

  ClientHelp client_help(const ResourceConfig& resource, const PoolConfig& pool,
                         const std::vector<std::string>& addresses) const override {
    if (resource.agent != "nfs-server") return {};
    const auto exports = files::parse_exports(resource.settings()).exports;
    const std::string path = exports.empty() ? resource.parameter("directory") : exports.front().path;
    return {{fmt::format("mount -t nfs {} /mnt/{}", shell_quoted(in_brackets(addresses.front()) + ":" + path),
                         pool.name.view())}};
  }
};

}  // namespace

const TypeSetup& nfs_setup() {
  static const NfsSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
