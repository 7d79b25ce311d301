// A pool as `hapair init` and `hapair pool add` plan it, and the resources that its types add for it.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "agent/storage/usage.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {

struct PlannedAddress {
  std::string ip;
  std::string prefix_length;  // may be empty
  std::string gateway{};
};

struct PlannedPool {
  std::string name;
  std::string home;
  std::string device;
  std::string directory;
  std::string file_system;
  std::vector<PlannedAddress> addresses;
  std::string service;                  // "nfs"; empty if it has none
  bool is_block = false;                // the service exports a whole device
  std::string lvm;                      // "GROUP/VOLUME", in place of a device
  std::string zfs;                      // "POOL/DATASET" or "POOL", in place of a device
  std::string drbd;                     // the local disks, or the name of an existing resource
  std::string drbd_device;              // with `drbd`; also in `device`, unless LVM or ZFS is on top
  std::string verify_partner = "true";  // the parameter of a DRBD resource
  bool reserved = false;
  std::map<std::string, std::vector<std::string>> options;  // the values of the service's own keys
  std::string seed = random_seed();                         // of the identities that clients know it by
  std::map<std::string, std::string> kept_identities;       // of its earlier disks or exports, by path
  std::map<std::string, std::string> kept_settings;         // of its earlier resources; they replace the defaults

  [[nodiscard]] std::vector<std::string> values(const std::string& key) const {
    return options.contains(key) ? options.at(key) : std::vector<std::string>();
  }
  [[nodiscard]] std::string option(const std::string& key) const { return joined(values(key), " "); }
  [[nodiscard]] std::string option_or(const std::string& key, const std::string& usual) const {
    return options.contains(key) ? option(key) : kept_settings.contains(key) ? kept_settings.at(key) : usual;
  }
  // The first service address, by which clients know the pool; empty if there is none.
  [[nodiscard]] std::string address() const { return addresses.empty() ? "" : addresses.front().ip; }
  [[nodiscard]] std::string block_device() const {
    return !lvm.empty() ? "/dev/" + lvm : !zfs.empty() ? "/dev/zvol/" + zfs : device;
  }
  [[nodiscard]] std::string served_directory() const { return directory.empty() ? "/" + zfs : directory; }
  // Its disk, volume group or ZFS pool.
  [[nodiscard]] agent::Usage storage() const;
};

struct Recipe {
  const PlannedPool& pool;
  std::string pair;
  std::string first_link;                // "NODE=ADDRESS NODE=ADDRESS", in the same order on both nodes
  std::vector<std::string> resources{};  // in JSON

  // The parameters' values are JSON. Empty ones are left out.
  void add(std::string_view name, std::string_view type,
           const std::vector<std::pair<std::string_view, std::string>>& parameters, const std::string& after = "");
};

// A JSON list with a line for each item. Empty if there is none.
std::string list_text(const std::vector<std::string>& items);
// "ip", "ip2" and so on.
inline std::string numbered(const char* name, std::size_t index) {
  return name + (index == 0 ? "" : std::to_string(index + 1));
}

}  // namespace hapair::cli
