// Reads LVM's settings through lvmconfig.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hapair::agent {

inline constexpr const char* kLvmLocalSettings = "/etc/lvm/lvmlocal.conf";
// Ends hapair's line in that file.
inline constexpr std::string_view kLvmFilterMark = " # Written by hapair prepare: the disks below DRBD.";

// The quoted entries of a list, separated by commas. Nothing if it is not set.
std::optional<std::string> lvm_list(const std::string& setting);
// The entries of global_filter in lvm.conf alone. The one in lvmlocal.conf replaces it, so hapair's must repeat them.
std::string main_filter();
bool hides_main_filter();

}  // namespace hapair::agent
