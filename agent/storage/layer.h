// A kind of storage that is built on disks, such as a volume group. Each is implemented in its folder of agent/types.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "agent/core/model/storage_identity.h"
#include "agent/storage/member_search.h"
#include "agent/storage/write_caches.h"

namespace hapair::agent {

struct LayerTraits {
  std::string_view prefix;          // of its locations, and of its items in ResourceConfig::storage
  std::string_view title;           // "the volume group"
  Usage::Kind usage;                // names one of its kind
  std::string_view volume_name{};   // how the kernel's names of its volumes begin, if sysfs does not show their disks
  bool asked_while_active = false;  // its answers can change, and exist only on the node where it is active
};

class StorageLayer {
 public:
  explicit StorageLayer(LayerTraits given) : traits(given) {}
  const LayerTraits traits;

  // Its disks, whether it is active on this node or not. This runs programs that read disks and may block.
  [[nodiscard]] virtual Members members(const MemberSearch& search) const = 0;
  // Its UUID, generation and disks, likewise. Empty if it is not found, or if several have that name.
  [[nodiscard]] virtual std::optional<StorageIdentity> identify(const MemberSearch& search) const = 0;
  // A sentence if the kernel shows that it is active on this node.
  [[nodiscard]] virtual std::optional<std::string> holder(const std::string& name, Resolver& resolver) const = 0;

  // A command that takes names, and prints "USED_BYTES FREE_BYTES NAME" for each. Empty if its mounts show the space.
  [[nodiscard]] virtual std::vector<std::string> space_command() const { return {}; }
  // The name of the volume that a path in /dev stands for, even if it is not active. Empty for other paths.
  [[nodiscard]] virtual std::string volume_at(const std::string& /*path*/) const { return {}; }
  // What to ask its programs about these names.
  [[nodiscard]] virtual std::vector<ToolQuery> queries(const std::set<std::string>& /*names*/) const { return {}; }
  [[nodiscard]] virtual CacheRisk cache_risk(const std::string& /*name*/, CacheUse, const ToolReports&) const {
    return {};
  }

 protected:
  ~StorageLayer() = default;
};

// These are defined in agent/types/layers.cc. The searches return null if there is no such layer.
std::span<const StorageLayer* const> storage_layers();
// `text` is a prefix, or begins with one and ':' or '/'.
const StorageLayer* layer_named(std::string_view text);
const StorageLayer* layer_for(Usage::Kind usage);

}  // namespace hapair::agent
