// hapair's SMB server.
#include "agent/types/files/file_server.h"
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/escape.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

class SmbServer final : public FileServer {
 public:
  using FileServer::FileServer;
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (resource.parameter("durable") == "false")
      return CacheFinding{"Samba acknowledges writes from memory; remove the parameter durable"};
    return search.of_unflushed(resource.parameter("directory"));
  }
  std::string synchronous_folder(const ResourceConfig& resource) const override {
    return resource.parameter("durable") == "false" ? "" : resource.parameter("directory");
  }
  Lines node_accounts(const ResourceConfig& resource) const override {
    constexpr std::size_t kLargestBytes = std::size_t{1} << 20U;
    const std::string file = std::string(traits.namespace_folder) + resource.parameter("netns") + ".accounts";
    return files::entries_of(read_file(file, kLargestBytes).value_or(""));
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
