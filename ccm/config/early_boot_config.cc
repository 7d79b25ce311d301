#include "ccm/config/early_boot_config.h"

#include <net/if.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <string_view>

#include "ccm/config/document.h"

namespace hapair::ccm {
namespace {

constexpr std::uint16_t kFullMember = 0x8000;

bool is_interface(std::string_view text) {
  for (const std::string_view way : {"name:", "mac:", "path:"}) {
    if (text.starts_with(way)) return is_word(text.substr(way.size()), ":._-@");
  }
  return false;
}

void refuse_value(ConfigObject& early, std::string_view key, const std::string& found, const std::string& allowed) {
  early.problems().add(early.path(key), '"' + found + '"', allowed);
}

std::string read_interface_name(ConfigObject& early, std::string_view key) {
  std::string name = early.text(key);
  if (early.has(key) && (name.size() >= IF_NAMESIZE || !is_word(name, "._-"))) {
    refuse_value(early, key, name, "an interface name of at most 15 letters, digits, '.', '_' or '-'");
  }
  return name;
}

std::uint16_t read_pkey(ConfigObject& early) {
  const std::string text = early.text("pkey");
  if (!early.has("pkey")) return 0;
  std::uint16_t pkey = 0;
  const char* const end = text.data() + text.size();
  const bool hexadecimal =
      text.starts_with("0x") && text.size() <= 6 && std::from_chars(text.data() + 2, end, pkey, 16).ptr == end;
  if (!hexadecimal || (pkey | kFullMember) == kFullMember) {
    refuse_value(early, "pkey", text, "a partition key in hexadecimal, such as \"0x8001\"");
  }
  return pkey | kFullMember;
}

void read_child(ConfigObject& early, EarlyBootConfig& read) {
  read.vlan = early.integer<std::uint16_t>("vlan");
  read.pkey = read_pkey(early);
  read.child_name = read_interface_name(early, "child_name");
  if (read.vlan != 0 && read.pkey != 0) {
    early.problems().add_sentence(early.path("pkey"), "vlan is for Ethernet and pkey for InfiniBand; remove one");
  }
  if (read.vlan == 0 && read.pkey == 0 && !read.child_name.empty()) {
    early.problems().add_sentence(early.path("child_name"),
                                  "child_name needs vlan or pkey; to name the port, use name");
  }
}

}  // namespace

bool is_word(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    return plain || others.contains(c);
  });
}

EarlyBootConfig read_early_boot_config(ConfigObject& early, bool ipv6, bool verbs) {
  static constexpr std::array<std::string_view, 3> kSoft{"none", "rxe", "siw"};
  EarlyBootConfig read;
  read.interface = early.text("interface", std::nullopt);
  if (!read.interface.empty() && !is_interface(read.interface)) {
    refuse_value(early, "interface", read.interface,
                 "name:NAME, mac:52:54:00:12:34:56 or path:PATH, as udev names it (ID_PATH)");
  }
  read.prefix_length =
      early.integer<std::uint8_t>("prefix_length", ipv6 ? Derived{.fallback = 64} : Derived{.fallback = 24, .max = 32});
  const std::size_t soft = verbs ? early.choice<std::size_t>("soft_rdma", kSoft) : 0;
  if (soft != 0) read.soft_rdma = kSoft.at(soft);
  read.modules = early.texts("modules");
  for (const std::string& module : read.modules) {
    if (!is_word(module, "_-")) refuse_value(early, "modules", module, "the name of a kernel module, such as mlx5_ib");
  }
  read.name = read_interface_name(early, "name");
  read.mtu = early.integer<std::uint32_t>("mtu");
  read_child(early, read);
  early.finish();
  return read;
}

std::string pkey_digits(std::uint16_t pkey) {
  std::array<char, 8> digits{};
  std::snprintf(digits.data(), digits.size(), "%04x", pkey);
  return digits.data();
}

}  // namespace hapair::ccm
