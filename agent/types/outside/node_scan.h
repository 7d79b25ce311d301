// Tells which pool a device or folder belongs to, and collects the findings of the scans.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "agent/storage/resolver.h"
#include "agent/types/setup/preparation.h"

namespace hapair::cli::outside {

// The steps run in the order of these members.
struct Repair {
  Steps unmounts{};
  Steps before_edit{};
  std::string what{};  // describes the edit
  std::string file{};
  std::function<std::string(const std::string&)> edit{};  // may follow the edits of other findings
  Steps withdrawals{};
  Steps restarts{};
};

// A file system can be unmounted only when the node's servers have released it.
enum class Stage : std::uint8_t { servers, mounts };

struct Finding {
  agent::ResourceId resource;
  std::string text;
  Repair repair{};
  std::string manual_remedy{};  // if it is set, the repair is not carried out
  Stage stage = Stage::servers;
  bool routine = false;  // see OutsideUse
  bool keeps_mounted = false;
};

using Owner = std::optional<agent::ResourceId>;

class NodeScan {
 public:
  NodeScan(const agent::PoolList& pools, const agent::MemberDisks& members, const std::string& run_dir);

  [[nodiscard]] const agent::PoolList& pools() const { return pools_; }
  [[nodiscard]] const agent::ResourceConfig& resource(agent::ResourceId id) const {
    return pools_[id.pool].resources[id.resource];
  }
  [[nodiscard]] std::vector<agent::ResourceId> resources() const;
  agent::Resolver& resolver() { return resolver_; }

  // `source` is a path, a tag such as UUID=TEXT, or a ZFS dataset.
  Owner owner_of_source(const std::string& source);
  // Like owner_of_source(), but not for a disk below the pool's storage.
  Owner owner_containing(const std::string& source);
  Owner owner_of_mount(const agent::MountEntry& mount);
  Owner owner_of_mount_point(const std::string& path);
  // The path is a pool's folder, lies in one, or is a bind mount of one.
  Owner owner_of_folder(const std::string& path);
  Owner owner_of_folder_below(const std::string& path);
  // A bind mount would show one of the pool's folders at `path`.
  void add_alias(agent::ResourceId owner, const std::string& path);

  // Whether hapaird has started a resource on it, and has not seen it released. True if that cannot be read.
  [[nodiscard]] bool is_started(const agent::MountEntry& mount) const;
  [[nodiscard]] bool is_started(const agent::BlockDevice& device) const;
  [[nodiscard]] bool is_started(const agent::Usage& usage) const;
  // Whether a resource of the pool has one of these agents or units.
  [[nodiscard]] bool pool_runs(agent::PoolIndex pool, std::initializer_list<std::string_view> names) const;

  void report(Finding finding) { findings_.push_back(std::move(finding)); }
  [[nodiscard]] const std::vector<Finding>& findings() const { return findings_; }

 private:
  struct Place {
    agent::ResourceId owner;
    std::string location;
  };
  void add_places(agent::ResourceId id);
  agent::Locations source_locations(const std::string& source);
  [[nodiscard]] Owner owner_overlapping(const agent::Locations& locations) const;

  const agent::PoolList& pools_;
  agent::Resolver resolver_;
  std::vector<Place> storage_;
  std::vector<Place> mount_points_;
  std::vector<Place> folders_;
  std::vector<Place> aliases_;
  std::optional<std::string> records_;
  std::vector<Finding> findings_;
};

// Each is in a file of its own.
void scan_mounts(NodeScan& scan);
void scan_crypttab(NodeScan& scan);
void scan_units(NodeScan& scan);
void scan_zfs(NodeScan& scan);
void scan_nfs(NodeScan& scan);
void scan_samba(NodeScan& scan);
void scan_saved_targets(NodeScan& scan);
void scan_kernel_targets(NodeScan& scan);

bool systemd_runs();
// The units that `systemctl enable` has made start this one, also under another of its names.
std::vector<std::string> units_starting(const std::string& unit);
// The keys and values of a unit's file, and then those of its drop-ins.
std::vector<std::pair<std::string, std::string>> unit_settings(const std::string& unit);
PreparationStep disabling_step(const std::string& unit);

}  // namespace hapair::cli::outside
