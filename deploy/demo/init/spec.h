// A node's specification. deploy/demo/world/machine.py writes it, and it is read at each boot.
#pragma once

#include <expected>
#include <string>
#include <utility>
#include <vector>

namespace hapair::demo {

struct NodeSpec {
  std::string node;
  std::string netns;  // an existing named network namespace, with its interface
  std::string root;   // an empty folder, in which the root file system is assembled
  std::string etc;    // the node's own /etc and /var: they outlive its power cycles
  std::string var;
  std::string programs;                                    // becomes /usr/local/sbin
  std::string shm;                                         // the folder that both nodes see; becomes /dev/shm/hapair
  std::string power_socket;                                // the power controller's socket; becomes /run/power.sock
  std::string status;                                      // receives the boot progress, one word per line
  std::vector<std::pair<std::string, std::string>> disks;  // name and device: /run/disks/NAME points to the device
  std::string watchdog;  // the watchdog socket of hapair-node-init; empty: no watchdog
  bool cluster = true;   // false: storage services only, without ccmd and hapaird
};

std::expected<NodeSpec, std::string> load_spec(const std::string& file);

}  // namespace hapair::demo
