// Something that a resource uses exclusively, such as a disk or an address, named as in the configuration.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/pool_config.h"

namespace hapair::agent {

struct Usage {
  enum class Kind : std::uint8_t {
    device,          // a block device or a file that the pool writes to
    reserved_disk,   // a disk under a SCSI reservation
    mount_point,     // includes the device that is mounted there
    active_volumes,  // "GROUP" or "GROUP/VOLUME", which a stop deactivates
    volume_group,    // the group's metadata
    zfs_pool,
    md_array,
    directory,          // an exported directory
    address,            // an IP address in its canonical form
    network_namespace,  // "NAME" for its creator, "NAME/IP" for an address in it
  };
  Kind kind = Kind::device;
  std::string name;

  // "device:/dev/sdb"
  [[nodiscard]] std::string text() const;
  static std::optional<Usage> parse(std::string_view text);
  // True if the kernel can show whether this item is in use.
  [[nodiscard]] bool checkable() const { return kind <= Kind::md_array && kind != Kind::volume_group; }
  bool operator==(const Usage&) const = default;
};

// Empty for an agent that hapair does not know.
std::vector<Usage> usages_of(const ResourceConfig& resource);
bool has_usages(const PoolConfig& pool);
// A hash that changes when the pool gains or loses a disk or an address. For an unknown agent, it covers all
// parameters, because any of them may name one.
std::uint16_t usage_digest(const PoolConfig& pool);

}  // namespace hapair::agent
