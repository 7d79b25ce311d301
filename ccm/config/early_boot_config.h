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
  std::string soft_rdma{};             // "rxe" or "siw": the soft RDMA device to create on the interface; empty: none
  std::vector<std::string> modules{};  // kernel modules: the interface's driver and its RDMA driver
  std::string name{};                  // the interface's name in the running system; empty: udev chooses it
  std::uint32_t mtu = 0;               // 0: the driver's default
  // If `vlan` or `pkey` is set, the address goes on a child interface.
  std::uint16_t vlan = 0;
  std::uint16_t pkey = 0;    // of an IPoIB partition, with the membership bit
  std::string child_name{};  // empty: the default name, such as eth0.100 or ib0.8001
};

EarlyBootConfig read_early_boot_config(ConfigObject& early, bool ipv6, bool verbs);
// True if `text` is not empty and has only letters, digits and `others`, so it is safe in --boot-plan output.
bool is_word(std::string_view text, std::string_view others);
// Formats a partition key as four hexadecimal digits, such as "8001".
std::string pkey_digits(std::uint16_t pkey);

}  // namespace hapair::ccm
