// Names a disk's maker, model and firmware, without its serial number.
#pragma once

#include <string>

#include "agent/storage/block_device.h"
#include "ccm/base/join.h"

namespace hapair::agent {

// Of the first disk below a partition or a map. Empty for a device without hardware.
inline std::string model_of(const BlockDevice& device) {
  if (const auto whole = device.whole_disk()) return model_of(*whole);
  if (const auto members = device.members(); !members.empty()) return model_of(members.front());
  std::string model;
  for (const char* name : {"device/vendor", "device/model"}) {
    if (const std::string value = device.attribute(name); !value.empty()) append_item(model, value, " ");
  }
  const std::string firmware = device.attribute("device/rev") + device.attribute("device/firmware_rev");
  return firmware.empty() ? model : model + ", firmware " + firmware;
}

}  // namespace hapair::agent
