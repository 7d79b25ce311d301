// Lists what an initramfs needs to run this node's ccmd, for the hooks that build the image and the script that runs in
// it (deploy/early-boot). Each line is one item, with words separated by spaces:
//   config FILE                                     the configuration itself
//   key FILE
//   module NAME                                     kernel modules, in the order in which they are loaded
//   provider NAME                                   the libibverbs provider for a verbs rail; * means all
//   rail NAME                                       a rail whose interface ccmd brings up in the initramfs
// A rail without early_boot has no line: nothing is known of its interface.
#pragma once

#include <string>

#include "ccm/config/pair_config.h"

namespace hapair::ccm {

std::string boot_plan(const std::string& config_file, const PairConfig& config);

}  // namespace hapair::ccm
