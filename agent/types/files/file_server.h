// What hapair's NFS and SMB servers have in common. Each runs in the namespaces that its parameter `netns` names.
#pragma once

#include "agent/types/files/client_host.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {

class FileServer : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::directory, resource.parameter("directory")},
            {Usage::Kind::network_namespace, resource.parameter("netns")}};
  }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    return {{Usage::Kind::name, "network namespace " + resource.parameter("netns")}};
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override { rehearsal.run_agent(resource); }

 protected:
  ~FileServer() = default;
  static Grant grant_for(const files::ClientHost& host, unsigned rights);
  // One need for each client network and service address of the same family, unless that address has a gateway.
  static void add_routes(const ResourceConfig& server, const PoolConfig& pool,
                         const std::vector<files::ClientHost>& clients, std::set<Need>& needs);
};

}  // namespace hapair::agent
