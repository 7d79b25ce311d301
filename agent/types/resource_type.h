// What hapaird knows about a type of resource. The questions that safety depends on have no default, so a new type
// must answer them. The checks and what only `hapair` needs are in setup/type_setup.h.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/storage/usage.h"
#include "agent/storage/write_caches.h"
#include "agent/types/access_list.h"
#include "agent/types/needs.h"
#include "agent/types/pool_config.h"
#include "agent/types/rehearsal.h"
#include "ccm/config/document.h"

namespace hapair::agent {

using Lines = std::vector<std::string>;

struct TypeTraits {
  std::string_view name;       // of its agent
  std::string_view service{};  // the protocol that it offers to clients: "nfs"
  bool serves_blocks = false;
  std::vector<Need> software{};  // the programs and modules that it always needs
  // A reload applies these by running `start` again. The agent marks them as reloadable in its metadata.
  std::vector<std::string_view> live_parameters{};
  std::string_view access_parameter{};   // lists the clients, and admits every host if it is empty
  std::string_view address_parameter{};  // has the service address that it configures
  std::string_view mount_parameter{};    // has the directory that it mounts, whose I/O is then checked
  std::string_view namespace_folder{};   // has the handles of a file server's namespaces
  bool creates_storage = true;           // later resources may use disks that exist only while it runs
  bool validates = false;  // its action validate-all changes nothing, and works while the pool is elsewhere
  bool node_wide = false;  // it controls a service of the whole node, so only one pool may have it
  // It writes only to the storage that it names, and reaches clients only from the pool's addresses or its
  // listen_addresses().
  bool fits_gate = false;
};

// A LUN or namespace, as its clients know it.
struct OfferedDisk {
  std::string target;
  std::uint32_t number = 0;
  std::string identity;
  std::string device;
  bool identity_given = false;  // otherwise it is derived from the number, and says nothing about the device
  bool removed = false;         // the configuration only keeps its number from being used again
};

class ResourceType {
 public:
  explicit ResourceType(TypeTraits given) : traits(std::move(given)) {}
  const TypeTraits traits;

  // What it uses exclusively. Conflicts, reservations and the release check rest on this. The answer is hashed for the
  // partner, so it must not change for a released type. A usage without a name is ignored.
  [[nodiscard]] virtual Usages usages(const ResourceConfig& resource) const = 0;
  // Whether it goes on running when all processes of a container have ended.
  [[nodiscard]] virtual bool in_kernel(const ResourceConfig& resource) const = 0;
  // Why it can acknowledge a write that a failure of the node would lose.
  [[nodiscard]] virtual CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const = 0;
  // Runs the first steps of its start, once the node has the pool's needs. Either node may be serving or starting the
  // pool, so it must neither write to the pool nor open its disks exclusively.
  virtual void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const = 0;

  // A problem here, or one of these names in two pools, keeps hapaird from starting. So neither may grow for a released
  // type.
  virtual void check_parameters(const ResourceConfig&, ccm::ConfigObject&) const {}
  [[nodiscard]] virtual Usages exclusive_names(const ResourceConfig&) const { return {}; }
  // What it needs beside its `software` and the devices among its usages.
  virtual void add_needs(const ResourceConfig&, const PoolConfig&, std::set<Need>&) const {}
  // Where its start looks for the disks of its layer. See StorageLayer::identify().
  [[nodiscard]] virtual std::string search_settings(const ResourceConfig&) const { return {}; }
  // Modules that a start would load. They are loaded at boot if the kernel has them, which shortens a takeover.
  [[nodiscard]] virtual Lines early_modules(const ResourceConfig&) const { return {}; }
  // A folder whose file system must put each change on disk before the call returns, because the server does not flush.
  [[nodiscard]] virtual std::string synchronous_folder(const ResourceConfig&) const { return {}; }
  // While it runs here, "NAME:ID" for each account of the node that its clients use. The partner needs the same.
  [[nodiscard]] virtual Lines node_accounts(const ResourceConfig&) const { return {}; }
  // Keeps only what cannot change without a restart.
  virtual void drop_live_parameters(ResourceConfig& resource) const;
  // The parameters to replace for this action. `recorded` has the IDs of the devices that its first usage has led to.
  [[nodiscard]] virtual ParameterList corrections(const ResourceConfig&, ResourceAction,
                                                  const std::set<std::string>& /*recorded*/, const PoolList&) const {
    return {};
  }
  // A program that asks the kernel after a successful start or monitor, and the reason to report if it fails.
  using KernelCheck = std::optional<std::pair<ProcessSpec, std::string>>;
  [[nodiscard]] virtual KernelCheck kernel_check(const ResourceConfig&) const { return {}; }
  // A line for each export, share, LUN or namespace.
  [[nodiscard]] virtual Lines exports(const ResourceConfig&) const { return {}; }
  [[nodiscard]] virtual AccessList access(const ResourceConfig&) const { return {}; }
  [[nodiscard]] virtual std::vector<OfferedDisk> offered_disks(const ResourceConfig&) const { return {}; }
  // The devices and directories that clients write to. They must move with the pool.
  [[nodiscard]] virtual Usages served_storage(const ResourceConfig&) const { return {}; }
  // The devices, volume groups, ZFS pools and mounts that it makes available where the pool runs.
  [[nodiscard]] virtual Usages provided_storage(const ResourceConfig& resource) const;
  // For a mount without storage of its own: the folder that it shows, or an empty text if it is in memory.
  [[nodiscard]] virtual std::optional<std::string> mount_source(const ResourceConfig&) const { return {}; }
  // The addresses that it listens on, if its parameters choose them.
  [[nodiscard]] virtual Lines listen_addresses(const ResourceConfig&) const { return {}; }
  // Whether its clients have no TCP connections, by which hapair counts them.
  [[nodiscard]] virtual bool hides_clients(const ResourceConfig&) const { return false; }

 protected:
  ~ResourceType() = default;
};

// A type that caches no writes, has no step that can be rehearsed, and uses at most what one parameter names.
class PlainType final : public ResourceType {
 public:
  enum class Runs : std::uint8_t { in_processes, in_kernel };
  using Uses = std::optional<std::pair<Usage::Kind, std::string_view>>;
  PlainType(TypeTraits given, Runs runs, Uses uses)
      : ResourceType(std::move(given)), runs_(runs), uses_(std::move(uses)) {}

  Usages usages(const ResourceConfig& resource) const override {
    return uses_ ? Usages{{uses_->first, resource.parameter(uses_->second)}} : Usages();
  }
  bool in_kernel(const ResourceConfig&) const override { return runs_ == Runs::in_kernel; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}

 private:
  Runs runs_;
  Uses uses_;
};

// Combines the successful action `done` with the result of the kernel check that followed it.
ActionResult after_kernel_check(ActionResult done, const ProcessResult& check, const std::string& reason);

// What each folder in folders.inc returns from its function FOLDER_types().
using Types = std::vector<const ResourceType*>;

// An unknown agent has a type too: hapair assumes that any of its parameters may name a disk (see usage_digest()).
const ResourceType& type_of(const ResourceConfig& resource);
// Like type_of(), but another provider's agent counts as the one that has its name. For cautious answers only.
const ResourceType& namesake_of(const ResourceConfig& resource);
ResourceConfig without_live_parameters(ResourceConfig resource);
// The traits of the first resource that offers a service. Their `service` is empty if there is none.
const TypeTraits& service_of(const PoolConfig& pool);

}  // namespace hapair::agent
