// hapair's SMB server.
#include "agent/types/files/file_server.h"
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/escape.h"

namespace hapair::agent {
namespace {

class SmbServer final : public FileServer {
 public:
  using FileServer::FileServer;
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (resource.parameter("durable") == "false")
      return CacheFinding{"Samba acknowledges writes from memory; remove the parameter durable"};
    return search.of_datasets(resource.parameter("directory"));
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig& pool, std::set<Need>& needs) const override {
    if (!resource.parameter("realm").empty()) needs.insert({Need::Kind::program, "winbindd", "winbind libnss-winbind"});
    if (!resource.parameter("include").empty()) needs.insert({Need::Kind::file, resource.parameter("include")});
    add_routes(resource, pool, files::parse_smb_server(resource.settings()).clients, needs);
  }
  Lines exports(const ResourceConfig& resource) const override {
    Lines lines;
    for (const files::SmbShare& share : files::parse_smb_server(resource.settings()).shares)
      lines.push_back(escaped(files::share_text(share, resource.parameter("directory"))));
    return lines;
  }
};

}  // namespace

Types smb_types() {
  static const SmbServer kType({.name = "smb-server",
                                .service = "smb",
                                .software = {{Need::Kind::program, "smbd", "samba"}},
                                .live_parameters = {"clients", "durable", "include", "shares"},
                                .access_parameter = "clients",
                                .namespace_folder = "/run/hapair-smb/"});
  return {&kType};
}

}  // namespace hapair::agent
