// hapair's SMB server.
#include <algorithm>
#include "agent/types/files/file_server.h"
#include "agent/types/files/stable_hash.h"
#include "agent/types/smb/included_shares.h"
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
      return chosen_cache("Samba acknowledges writes from memory; remove the parameter durable");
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
  // The files may differ on purpose, so this only warns.
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    constexpr std::size_t kLargestBytes = std::size_t{1} << 20U;
    FileServer::rehearse(resource, rehearsal);
    const std::string include = resource.parameter("include");
    const auto text = read_file(include, kLargestBytes);
    if (text && rehearsal.differs("hash of " + include, files::stable_hash(*text)))
      rehearsal.add({false, include + " differs from the partner's", "make the two files equal"});
  }
  Usages served_storage(const ResourceConfig& resource) const override {
    const std::string directory = resource.parameter("directory");
    Usages folders{{Usage::Kind::directory, directory}};
    for (const files::SmbShare& share : files::parse_smb_server(resource.settings()).shares)
      folders.push_back({Usage::Kind::directory, directory + "/" + share.folder});
    // The type's check refuses the others.
    for (const files::IncludedShare& share : files::saved_included_shares(resource.settings())) {
      if (files::lies_in(share.folder, directory)) folders.push_back({Usage::Kind::directory, share.folder});
    }
    return folders;
  }
  AccessList access(const ResourceConfig& resource) const override {
    const files::SmbServer server = files::parse_smb_server(resource.settings());
    AccessList list;
    for (const files::ClientHost& host : server.clients.empty() ? std::vector{files::ClientHost()} : server.clients)
      list["the server"].push_back(grant_for(host, Grant::kConnect));
    for (const files::SmbShare& share : server.shares) {
      const unsigned rights = Grant::kRead | (share.read_only ? 0U : Grant::kWrite);
      std::vector<Grant>& grants =
          list["the share " + share.name + (share.folder == share.name ? "" : " (" + share.folder + ")")];
      for (const std::string& name : share.writers) grants.push_back({name, name + "=", Grant::kRead | Grant::kWrite});
      for (const std::string& name : share.users) {
        if (std::ranges::count(share.writers, name) == 0) grants.push_back({name, name + "=", rights});
      }
      if (share.users.empty()) grants.push_back({"every user", "", rights});
    }
    return list;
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
                                .live_parameters = {"clients", "durable", "include", "previous_versions", "shares"},
                                .access_parameter = "clients",
                                .namespace_folder = "/run/hapair-smb/",
                                .fits_gate = true});
  return {&kType};
}

}  // namespace hapair::agent
