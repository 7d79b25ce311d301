// How an initramfs brings a rail's interface up, before the system's own network configuration does.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::ccm {

class ConfigObject;

struct EarlyBootConfig {
  std::string interface;  // "name:eth1", "mac:52:54:00:12:34:56" or "path:pci-0000:00:03.0"
  std::uint8_t prefix_length = 24;
  std::string soft_rdma{};  // "rxe" or "siw": the RDMA device to make on it; empty: it has its own, or needs none
  std::vector<std::string> modules{};  // kernel modules: the interface's driver and its RDMA driver
  std::string name{};                  // the interface's name in the running system; empty: udev chooses it
  std::uint32_t mtu = 0;               // 0: the driver's default
  // With one of these two, the address belongs to a child of the interface.
  std::uint16_t vlan = 0;
  std::uint16_t pkey = 0;    // of an IPoIB partition, with the membership bit
  std::string child_name{};  // empty: the usual one, such as eth0.100 or ib0.8001
};

EarlyBootConfig read_early_boot_config(ConfigObject& early, bool ipv6, bool verbs);
// Not empty, and only letters, digits and `others`: safe as a word of the boot plan.
bool is_word(std::string_view text, std::string_view others);
// "8001".
std::string pkey_digits(std::uint16_t pkey);

}  // namespace hapair::ccm
