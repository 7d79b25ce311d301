// What a resource uses that no other pool may use, by the name that the configuration gives it.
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
    reserved_disk,   // the same, under a SCSI reservation
    mount_point,     // and the device that is mounted there
    active_volumes,  // "GROUP" or "GROUP/VOLUME", which a stop deactivates
    volume_group,    // the group's metadata
    zfs_pool,
    md_array,
    directory,          // exported
    address,            // an IP address in its canonical form
    network_namespace,  // "NAME" for its creator, "NAME/IP" for an address in it
  };
  Kind kind = Kind::device;
  std::string name;

  // "device:/dev/sdb"
  [[nodiscard]] std::string text() const;
  static std::optional<Usage> parse(std::string_view text);
  // The kernel can show whether it is in use.
  [[nodiscard]] bool checkable() const { return kind <= Kind::md_array && kind != Kind::volume_group; }
  bool operator==(const Usage&) const = default;
};

// Empty for an agent that hapair does not know.
std::vector<Usage> usages_of(const ResourceConfig& resource);
bool has_usages(const PoolConfig& pool);
// Changes when the pool gains or loses a disk or an address. An unknown agent may use one through any parameter.
std::uint16_t usage_digest(const PoolConfig& pool);

}  // namespace hapair::agent
