// Configures interfaces and soft RDMA devices by netlink, so that an initramfs needs no tool for it. Adding something
// that already exists succeeds. Error strings come from libnl.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

namespace hapair::ccm::links {

using Result = std::expected<void, std::string>;

// Before Linux 6.2, this works only while the interface is down.
Result rename(int index, const std::string& name);
Result set_mtu(int index, std::uint32_t mtu);
Result set_up(int index);
Result add_vlan(int parent_index, std::uint16_t id, const std::string& name);
Result add_address(int index, const std::string& address, std::uint8_t prefix_length);
// `kind` is "rxe" or "siw".
Result add_rdma_device(const std::string& name, const std::string& kind, const std::string& interface);

}  // namespace hapair::ccm::links
