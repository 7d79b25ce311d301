// hapair's NFS server, and Debian's agents for NFS.
#include <algorithm>
#include "agent/types/files/file_server.h"
#include "agent/types/nfs/nfs_exports.h"
#include "ccm/base/escape.h"

namespace hapair::agent {
namespace {

constexpr const char* kAsyncExport = "the export is async; replace that option with sync";

class NfsServer final : public FileServer {
 public:
  using FileServer::FileServer;
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (!resource.is_standard()) return {};
    for (const files::NfsExport& entry : files::parse_exports(resource.settings()).exports) {
      if (std::ranges::any_of(entry.clients, &files::NfsClient::is_async)) return CacheFinding{kAsyncExport};
    }
    return search.of_datasets(resource.parameter("directory"));
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig& pool, std::set<Need>& needs) const override {
    add_routes(resource, pool, files::client_hosts(files::parse_exports(resource.settings()).exports), needs);
  }
  Lines early_modules(const ResourceConfig&) const override { return {"nfsd"}; }
  Lines exports(const ResourceConfig& resource) const override {
    Lines lines;
    for (const files::NfsExport& entry : files::parse_exports(resource.settings()).exports)
      lines.push_back(escaped(files::export_text(entry)));
    return lines;
  }
};

class ExportFs final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig&) const override { return {}; }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (("," + resource.parameter("options") + ",").contains(",async,")) return CacheFinding{kAsyncExport};
    return search.of_datasets(resource.parameter("directory"));
  }
};

}  // namespace

Types nfs_types() {
  static const NfsServer kOwn({.name = "nfs-server",
                               .service = "nfs",
                               .software = {{Need::Kind::program, "rpc.nfsd", "nfs-kernel-server"}},
                               .live_parameters = {"clients", "exports", "options"},
                               .namespace_folder = "/run/hapair-nfs/"});
  static const ExportFs kExport(
      {.name = "exportfs", .service = "nfs", .software = {{Need::Kind::program, "exportfs", "nfs-kernel-server"}}});
  static const PlainType kNodeWide(
      {.name = "nfsserver", .service = "nfs", .software = kOwn.traits.software, .node_wide = true},
      PlainType::Runs::in_kernel, {});
  return {&kOwn, &kExport, &kNodeWide};
}

}  // namespace hapair::agent
