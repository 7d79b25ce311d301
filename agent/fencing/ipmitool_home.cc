#include "agent/fencing/ipmitool_home.h"

#include <filesystem>
#include <tuple>

#include "ccm/base/replace_file.h"

namespace hapair::agent {

void prepare_ipmitool_home(const FenceDeviceConfig& device) {
  if (device.home.empty()) return;
  const std::string folder = device.home + "/.local/usr/share/misc";
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  std::ignore = replace_private_file(folder + "/enterprise-numbers.txt", "0\n  Reserved\n", Durability::until_reboot);
}

}  // namespace hapair::agent
