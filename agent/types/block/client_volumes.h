// A client may put partitions, volumes or arrays on an exported disk. If a node activates them, the target cannot claim
// the disk.
#pragma once

#include <string>
#include <vector>
#include "agent/storage/block_device.h"

namespace hapair::block {

// The partition maps, logical volumes and arrays on the disk and its partitions, each before those below it.
std::vector<agent::BlockDevice> volumes_on(const agent::BlockDevice& disk);
// The name of a volume or partition that is mounted, is swap, or has another map on it. The disk may then be the node's
// own, so all of its volumes must stay. Empty if there is none, or if the disk has no volumes.
std::string used_by_node(const agent::BlockDevice& disk);
// It fails while the volume is open.
std::vector<std::string> deactivation_of(const agent::BlockDevice& volume);
// The text of udev rules that keep a node from activating them. `paths` are in /dev.
std::string rules_against_activation(const std::vector<std::string>& paths);

}  // namespace hapair::block
