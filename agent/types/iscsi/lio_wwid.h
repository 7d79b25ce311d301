// The WWID by which multipath and /dev/disk/by-id know a LUN of LIO.
#pragma once

#include <cctype>
#include <string>

namespace hapair::block {

// The kernel takes the serial number's first 25 hexadecimal digits, and fills up with zeros.
inline std::string lio_wwid(const std::string& serial) {
  std::string wwid = "36001405";
  for (const char each : serial) {
    const auto c = static_cast<unsigned char>(each);
    if (std::isxdigit(c) != 0) wwid += static_cast<char>(std::tolower(c));
  }
  wwid.resize(33, '0');
  return wwid;
}

}  // namespace hapair::block
