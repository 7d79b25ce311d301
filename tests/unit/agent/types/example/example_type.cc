// A type that the product does not have. It serves one disk.
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

class Example final : public ResourceType {
 public:
  using ResourceType::ResourceType;
#ifndef WITHOUT_USAGES
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, resource.parameter("disk")}};
  }
#endif
#ifndef WITHOUT_REHEARSAL
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
#endif
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {{"it never flushes"}}; }
};

}  // namespace

Types example_types() {
  static const Example kType({.name = "example",
                              .service = "example",
                              .software = {{Need::Kind::module, "example"}},
                              .live_parameters = {"color"}});
  return {&kType};
}

}  // namespace hapair::agent
