// The names of ZFS volumes.
#pragma once

#include <string>
#include <string_view>
#include "agent/base/os/text.h"

namespace hapair::agent {

// A partition is "VOLUME-part1" in udev's links, and "VOLUME/part1" in a location. Other names are returned unchanged.
inline std::string without_partition(const std::string& name) {
  for (const std::string_view suffix : {"-part", "/part"}) {
    const std::size_t at = name.rfind(suffix);
    if (at != std::string::npos && parse_number<unsigned>(name.substr(at + suffix.size()))) return name.substr(0, at);
  }
  return name;
}

}  // namespace hapair::agent
