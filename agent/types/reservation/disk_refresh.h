// Linux keeps a disk's size and cache mode until it is rescanned, so both can be wrong on a node that did not serve it.
#pragma once

#include <string>

#include "agent/storage/block_device.h"

namespace hapair::agent {

// If a disk below `device` has grown, updates its paths, its multipath map and its partitions. Returns a sentence if
// the kernel still shows less than the disk has.
std::string follow_growth(const BlockDevice& device);

// A reserved disk may refuse to tell an unregistered node about its write cache. Linux then sends it no flushes. Call
// this once the node is registered. Returns a sentence if a device above the disk would still drop flushes.
std::string restore_flushes(const BlockDevice& disk);

}  // namespace hapair::agent
