// Records which of the node's addresses hapair has added, because the kernel shows no difference. The record is in
// `run_dir`, so it ends with the addresses at a reboot. An address in a pool's namespace needs none.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/types/address/service_links.h"

namespace hapair::agent {

enum class AddressOrigin : std::uint8_t {
  unrecorded,
  added,        // by a start, so a stop removes it
  node,         // it was found on the node
  borrowed,     // likewise, and a running pool serves on it
  other_agent,  // an agent such as IPaddr2 manages it, and keeps no record
};

class AddressRecord {
 public:
  // `interface` matters only for a link-local address, which is unique only there.
  AddressRecord(const std::string& run_dir, const std::string& ip, const std::string& interface);

  [[nodiscard]] AddressOrigin origin() const;
  [[nodiscard]] bool belongs_to_pool() const;
  [[nodiscard]] std::expected<void, std::string> set(AddressOrigin origin) const;
  void erase() const;
  [[nodiscard]] const std::string& path() const { return path_; }

  // The interface that has the address, or null.
  [[nodiscard]] const Interface* holder(const std::vector<Interface>& interfaces) const;

 private:
  AddressBytes address_;
  std::string scope_;  // the interface of a link-local address
  std::string path_;
};

// The interface on which the node has this service address for itself. Empty if there is none.
std::string interface_with_own_address(const std::string& run_dir, const ResourceConfig& resource);

// For hapaird's start. `held` are the pools that it held when it ended, whose addresses an earlier release may have
// added without a record.
void adopt_addresses(const std::string& run_dir, const PoolList& pools, const std::vector<PoolName>& held);
// For each new configuration of hapaird.
void record_other_agents(const std::string& run_dir, const PoolList& pools);

}  // namespace hapair::agent
