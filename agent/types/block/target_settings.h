// Parses the parameters of ocf:hapair:iscsi-target, nvme-target and nvme-port. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "agent/types/files/settings.h"

namespace hapair::block {

using files::SettingProblem;
using files::Settings;

// An iSCSI LUN or an NVMe namespace: "NUMBER DEVICE [KEY=VALUE]...".
struct Disk {
  std::uint32_t number = 0;
  std::string device;
  std::string identity;  // a LUN's serial number, or a namespace's UUID
  std::string model{};   // LUNs only
  bool identity_given = false;
  std::uint32_t block_bytes = 0;  // LUNs only; 0: as the device
};

// Precedes the entry of a removed disk whose number must not be used again. Earlier releases read it as a comment.
inline constexpr std::string_view kRemovedMark = "# removed: ";

struct Target {
  std::string name;  // the IQN or NQN
  std::vector<Disk> disks;
  std::vector<std::string> hosts;      // empty if it is open, or closed to all
  std::vector<std::string> portals{};  // iSCSI only: "192.0.2.10:3260" or "[2001:db8::10]:3260"
  std::string chap_file{};             // iSCSI only
  std::string serial{};                // NVMe only
  std::vector<SettingProblem> problems{};
  bool open = false;  // to every host
  std::vector<Disk> removed_disks{};
  // iSCSI only. With neither, clients get reservations that a move loses, as up to 0.4.0.
  std::string reservation_folder{};
  bool refuses_reservations = false;
  bool durable = true;  // false: the user accepts disks that cache writes in this node's memory
};

struct NvmePort {
  std::string nqn;
  std::string ip;
  std::string port;
  std::string transport;
  std::vector<SettingProblem> problems{};
};

bool is_block_size(const std::string& text);
Target parse_iscsi_target(const Settings& settings);
Target parse_nvme_target(const Settings& settings);
NvmePort parse_nvme_port(const Settings& settings);
// 32 hexadecimal digits that depend only on the text. Clients identify disks by them, so they must never change.
std::string digits_for(const std::string& text);
std::string uuid_for(const std::string& text);  // made of those digits

}  // namespace hapair::block
