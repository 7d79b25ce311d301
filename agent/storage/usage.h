// Something that a resource uses exclusively, such as a disk or an address, named as in the configuration.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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
    // The local disk below a replicated device, or the name of the resource that has it. It may differ between the
    // nodes, and is held on both. So it counts only for conflicts.
    replica,
    name,       // any other thing that a pool has for itself, compared only as text
    node_name,  // likewise, but not even two resources of one pool can share it
  };
  Kind kind = Kind::device;
  std::string name;
  std::string settings_file{};  // of an md array: its mdadm.conf

  // "device:/dev/sdb"
  [[nodiscard]] std::string text() const;
  static std::optional<Usage> parse(std::string_view text);
  // Its item of ResourceConfig::storage. Empty if it has no disk that a reservation would follow.
  [[nodiscard]] std::string storage_item() const;
  // True if the kernel can show whether this item is in use.
  [[nodiscard]] bool checkable() const { return kind <= Kind::md_array && kind != Kind::volume_group; }
  bool operator==(const Usage&) const = default;
};
using Usages = std::vector<Usage>;

}  // namespace hapair::agent
