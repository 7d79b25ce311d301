// Tells one server from another.
#pragma once

#include <string>

#include "agent/base/os/folders.h"

namespace hapair {

// Changes with the mainboard, even if the system's disk is kept. It has serial numbers, so publish only a digest.
inline std::string machine_identity() {
  std::string identity;
  for (const char* file : {"/sys/class/dmi/id/product_uuid", "/sys/class/dmi/id/board_serial",
                           "/sys/firmware/devicetree/base/serial-number"})
    identity += value_in(file) + "\n";
  return identity;
}

}  // namespace hapair
