// Reads the shares of the node's own Samba: smb.conf, the files that it includes, and the user shares.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "agent/types/outside/config_lines.h"

namespace hapair::cli::outside {

inline constexpr std::string_view kUserShares = "/var/lib/samba/usershares";

struct NodeShare {
  std::string name;
  std::string file;
  ConfigLine lines{};
  std::string path{};      // %S is replaced, except in [homes]
  bool scattered = false;  // `lines` are not all of it, or include further shares
  std::string copied_by{};
};

// Without printers, and shares that are switched off.
std::vector<NodeShare> node_shares();

}  // namespace hapair::cli::outside
