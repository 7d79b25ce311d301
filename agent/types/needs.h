// What a node must have before it can start a pool. `hapair check`, health and planned moves all use this list.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agent/types/pool_config.h"

namespace hapair::agent {

struct Need {
  // In the order of checking. A later kind cannot be checked without the earlier ones.
  enum class Kind : std::uint8_t {
    program,    // `detail` is its Debian package
    module,     // a loaded kernel module
    system_id,  // LVM's system ID
    file,       // a settings file; `detail` is "chap" for CHAP credentials
    route,      // `name` is "CLIENT_NETWORK SERVICE_ADDRESS"
    port,       // a TCP port that no other server may have on all addresses; `detail` is "6" for IPv6
    account,    // a user, whose ID must be `detail`
    same_disk,  // `name` must lead to the disk that the partner serves, whose identity is `detail`
    disk,
    redundant_disk,  // `detail` is how many of these may be missing
    volume_group,    // `detail` is "partial" if it may be activated with a missing disk, and "degraded" if only
                     // volumes without redundancy must be whole
    zfs_pool,
    md_array,  // `detail` is its mdadm.conf
  };
  Kind kind = Kind::program;
  std::string name{};
  std::string detail{};

  // "program:zpool:zfsutils-linux" for a command line. Only `name` can contain a colon.
  [[nodiscard]] std::string text() const;
  static std::optional<Need> parse(std::string_view text);
  auto operator<=>(const Need&) const = default;
};

// Sorted. Storage that an earlier resource of the pool creates is left out.
std::vector<Need> needs_of(const PoolConfig& pool);
// False if an earlier resource may create its storage.
bool starts_from_disks(const PoolConfig& pool, const ResourceConfig& resource);
bool starts_after(const PoolConfig& pool, const ResourceConfig& resource, const ResourceConfig& other);
// True if it starts after a unit or an unknown agent, which may set up anything for it.
bool follows_unknown_work(const PoolConfig& pool, const ResourceConfig& resource);

}  // namespace hapair::agent
