// The check, the recipe and the client command of the example type.
#include "agent/types/address/address_setup.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

class ExampleSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (resource.is("example") && resource.parameter("color") == "black") review.warn("color", "too dark");
  }
  ServiceKeys service() const override { return {"example", true, {"color"}}; }
  void add_service(Recipe& recipe) const override {
    recipe.add("server", "ocf:hapair:example",
               {{"disk", in_json(recipe.pool.block_device())}, {"color", in_json(recipe.pool.option("color"))}});
    add_addresses(recipe, "server");
  }
  ClientHelp client_help(const ResourceConfig&, const PoolConfig&, const std::vector<std::string>& addresses,
                         std::int64_t /*timeout_s*/) const override {
    return {{"connect " + addresses.front()}};
  }
};

}  // namespace

const TypeSetup& example_setup() {
  static const ExampleSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
