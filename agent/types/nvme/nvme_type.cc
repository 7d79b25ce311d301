// hapair's NVMe target and port, and Debian's nvmet agents.
#include "agent/types/block/block_target.h"
#include "agent/types/nvme/nvmet_check.h"

namespace hapair::agent {
namespace {

class NvmetNamespace final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, resource.parameter("backing_path")}};
  }
  Usages served_storage(const ResourceConfig& resource) const override { return usages(resource); }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    const std::string path = resource.parameter("backing_path");
    if (search.is_device(path)) return search.of_device(path);
    return {{"nvmet does not flush the blocks that it allocates in a file; export a block device"}};
  }
  KernelCheck kernel_check(const ResourceConfig& resource) const override { return nvmet_check(resource); }
  // Its first step changes the target.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
};

class NvmePort final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig&) const override { return {}; }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    const bool own = resource.agent == "nvme-port";
    const std::string transport = resource.parameter(own ? "transport" : "type");
    needs.insert(
        {Need::Kind::module, transport == "rdma" || (transport == "fc" && !own) ? "nvmet_" + transport : "nvmet_tcp"});
  }
  KernelCheck kernel_check(const ResourceConfig& resource) const override { return nvmet_check(resource); }
  Lines listen_addresses(const ResourceConfig& resource) const override { return {resource.parameter("ip")}; }
  bool hides_clients(const ResourceConfig& resource) const override {
    return resource.parameter("transport") == "rdma";
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    const block::NvmePort port = block::parse_nvme_port(resource.settings());
    if (resource.agent == "nvme-port" && port.transport == "tcp")
      rehearse_port(port.port, port.ip.contains(':'), rehearsal);
  }
};

}  // namespace

Types nvme_types() {
  static const BlockTarget kOwn({.name = "nvme-target",
                                 .service = "nvme",
                                 .serves_blocks = true,
                                 .software = {{Need::Kind::module, "nvmet"}},
                                 .live_parameters = {"hosts", "namespaces"},
                                 .access_parameter = "hosts",
                                 .fits_gate = true},
                                block::parse_nvme_target);
  static const NvmePort kOwnPort({.name = "nvme-port", .fits_gate = true});
  static const PlainType kSubsystem({.name = "nvmet-subsystem",
                                     .service = "nvme",
                                     .serves_blocks = true,
                                     .software = kOwn.traits.software,
                                     .access_parameter = "allowed_initiators"},
                                    PlainType::Runs::in_kernel, {});
  static const NvmetNamespace kNamespace({.name = "nvmet-namespace", .software = kOwn.traits.software});
  static const NvmePort kPort({.name = "nvmet-port", .software = kOwn.traits.software});
  return {&kOwn, &kOwnPort, &kSubsystem, &kNamespace, &kPort};
}

}  // namespace hapair::agent
