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
      if (std::ranges::any_of(entry.clients, &files::NfsClient::is_async)) return chosen_cache(kAsyncExport);
    }
    return search.of_datasets(resource.parameter("directory"));
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig& pool, std::set<Need>& needs) const override {
    add_routes(resource, pool, files::client_hosts(files::parse_exports(resource.settings()).exports), needs);
  }
  Usages served_storage(const ResourceConfig& resource) const override {
    Usages folders{{Usage::Kind::directory, resource.parameter("directory")}};
    for (const files::NfsExport& entry : files::parse_exports(resource.settings()).exports) {
      if (!entry.folder.empty()) folders.push_back({Usage::Kind::directory, entry.path});
    }
    return folders;
  }
  AccessList access(const ResourceConfig& resource) const override {
    AccessList list;
    for (const files::NfsExport& entry : files::parse_exports(resource.settings()).exports) {
      for (const files::NfsClient& client : entry.clients) {
        list[entry.path].push_back(grant_for(client.host, Grant::kRead | (client.may_write() ? Grant::kWrite : 0U) |
                                                              (client.may_be_root() ? Grant::kRoot : 0U) |
                                                              (client.keeps_ids() ? Grant::kOwnIds : 0U)));
      }
    }
    return list;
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
  Usages served_storage(const ResourceConfig& resource) const override {
    Usages folders;
    for (std::string& path : files::split_trimmed(resource.parameter("directory"), " "))
      folders.push_back({Usage::Kind::directory, std::move(path)});
    return folders;
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (("," + resource.parameter("options") + ",").contains(",async,")) return chosen_cache(kAsyncExport);
    return search.of_datasets(resource.parameter("directory"));
  }
  // Its first step needs the mounted pool.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
};

}  // namespace

Types nfs_types() {
  static const NfsServer kOwn({.name = "nfs-server",
                               .service = "nfs",
                               .software = {{Need::Kind::program, "rpc.nfsd", "nfs-kernel-server"}},
                               .live_parameters = {"clients", "exports", "options"},
                               .namespace_folder = "/run/hapair-nfs/",
                               .fits_gate = true});
  static const ExportFs kExport(
      {.name = "exportfs", .service = "nfs", .software = {{Need::Kind::program, "exportfs", "nfs-kernel-server"}}});
  static const PlainType kNodeWide(
      {.name = "nfsserver", .service = "nfs", .software = kOwn.traits.software, .node_wide = true},
      PlainType::Runs::in_kernel, {});
  return {&kOwn, &kExport, &kNodeWide};
}

}  // namespace hapair::agent
