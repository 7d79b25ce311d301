// The checks of the types of one folder, and what only `hapair` needs: their preparation, their recipe and the
// commands for their clients. A folder overrides what it has.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "agent/types/pool_config.h"
#include "agent/types/setup/client_guide.h"
#include "agent/types/setup/growth.h"
#include "agent/types/setup/new_storage.h"
#include "agent/types/setup/plan_text.h"
#include "agent/types/setup/preparation.h"
#include "agent/types/setup/recipe.h"
#include "agent/types/setup/review.h"
#include "agent/types/setup/share_list.h"

namespace hapair::cli {

using agent::PoolConfig;
using agent::ResourceConfig;

// A value of service= in a planned pool.
struct ServiceKeys {
  std::string_view name{};
  bool is_block = false;
  std::vector<std::string_view> keys{};   // its own keys of a planned pool
  std::vector<std::string_view> lists{};  // those that may be repeated
  // With these, a new pool must name its clients: what they are, and an example.
  std::string_view clients_are{};
  std::string_view example_clients{};
};

// How a Linux client uses a pool, with the settings that reconnect quickly.
struct ClientHelp {
  std::vector<std::string> commands{};
  std::string advice{};  // what else it should set up
};

// What each folder in folders.inc returns from its function FOLDER_setup().
class TypeSetup {
 public:
  // These seven are called for every resource and pool, also those of other types.
  virtual void check(const ResourceConfig&, Review&) const {}
  // Adds the steps that this node still needs.
  virtual void prepare(const ccm::PairConfig&, const agent::PoolList&, Steps&) const {}
  // Adds the steps that undo what was prepared for pools that no longer exist.
  virtual void clean_up(const agent::PoolList&, Steps&) const {}
  virtual void create_storage(const ResourceConfig&, NewStorage&) const {}
  // Grows the running resource's layer. It never shrinks, and can be repeated.
  [[nodiscard]] virtual Checked grow(const ResourceConfig&, Growth&) const { return {}; }
  // Files that it needs although no parameter names them. An error says which this node cannot find out now.
  [[nodiscard]] virtual Taken<std::vector<std::string>> implied_files(const ResourceConfig&) const { return {}; }
  virtual void add_resources(Recipe&) const {}  // those that precede the service's

  // The rest is called only for the pools of this service; keep_identity() also for all pools, if it has none.
  [[nodiscard]] virtual ServiceKeys service() const { return {}; }
  [[nodiscard]] virtual Checked check_plan(const PlannedPool&) const { return {}; }
  virtual void add_service(Recipe&) const {}
  // Takes what clients know the pool by from a resource that it had before, unless the operator has given that.
  virtual void keep_identity(const ResourceConfig&, PlannedPool&) const {}
  // Called for hapair's own resources of this service.
  [[nodiscard]] virtual std::vector<ShareList> share_lists(const ResourceConfig&, const UsedNumbers&) const {
    return {};
  }
  // Called for each resource until one has commands. There is at least one address.
  [[nodiscard]] virtual ClientHelp client_help(const ResourceConfig&, const PoolConfig&,
                                               const std::vector<std::string>& /*addresses*/,
                                               std::int64_t /*timeout_s*/) const {
    return {};
  }
  // Called for each resource until one has steps or warnings.
  [[nodiscard]] virtual ClientGuide client_guide(const ResourceConfig&, const ClientRequest&) const { return {}; }

 protected:
  ~TypeSetup() = default;
};

const std::vector<const TypeSetup*>& type_setups();
// The one whose service has this name. Null if there is none.
const TypeSetup* setup_of(std::string_view service);

// The following ask all types.
std::vector<std::string> service_addresses(const PoolConfig& pool);
CheckFindings check_types(const ccm::PairConfig& pair, const agent::PoolList& pools, const ccm::ConfigSource& source,
                          const std::string& state_dir, ReviewDepth depth);
// The steps that are still needed. Changes nothing.
Steps pending_preparation(const ccm::PairConfig& pair, const agent::PoolList& pools);
// Carry these out only once hapaird runs with `pools`.
Steps pending_cleanup(const agent::PoolList& pools);
NewStorage new_storage(const PoolConfig& pool, const std::string& disk, std::uint64_t bytes);
// The pool's entry in hapair.json.
std::string pool_text(Recipe recipe);
// Clients must not take other storage for the old one. Returns false if the service gets a new identity for that
// reason.
bool keep_identity(const PoolConfig& old, PlannedPool& pool);
// The settings that give a new pool the identity of `old`, such as "target=NAME,serial=TEXT". May be empty.
std::string identity_settings(const PoolConfig& old);
// `timeout_s` is how long a client should wait for the pool.
ClientHelp client_help(const PoolConfig& pool, std::int64_t timeout_s);
ClientGuide client_guide(const PoolConfig& pool, ClientKind kind, std::int64_t timeout_s);

}  // namespace hapair::cli
