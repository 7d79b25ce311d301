// A hash for identities that clients remember. It must never change.
#pragma once

#include <fmt/core.h>
#include <cstdint>
#include <string>
#include <string_view>

namespace hapair::files {

// FNV-1a with 128 bits, as 32 hexadecimal digits.
inline std::string stable_hash(std::string_view text) {
  __extension__ using Hash = unsigned __int128;
  Hash hash = Hash{0x6c62272e07bb0142} << 64U | 0x62b821756295c58d;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * (Hash{1} << 88U | 0x13b);
  return fmt::format("{:016x}{:016x}", static_cast<std::uint64_t>(hash >> 64U), static_cast<std::uint64_t>(hash));
}

}  // namespace hapair::files
