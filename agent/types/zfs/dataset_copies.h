// A copy of a dataset's mount in another namespace keeps a ZFS pool from being exported.
#pragma once

#include <istream>
#include <set>
#include <string>

namespace hapair::files {

// Detaches the copies of the datasets that the node has unmounted. Each line has a dataset's name, its property
// canmount and its mount point, separated by tabs. `numbers` are those that the mount table showed before the export.
void detach_dataset_copies(std::istream& datasets, std::set<std::string> numbers);

}  // namespace hapair::files
