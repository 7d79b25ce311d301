// Loads what ccmd runs with: its configuration, its keys and the boot ID.
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "ccm/base/random.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/daemon/ccm.h"
#include "ccm/daemon/options.h"

namespace hapair::ccm {

struct Startup {
  CcmIdentity identity;
  EarlyBootNote note;                              // fingerprints, and each problem as a sentence
  std::shared_ptr<const nlohmann::json> document;  // null if the file was refused
  bool usable = false;
  bool shared_file = false;  // the file describes both nodes
};

// In the initramfs and at a restart, ccmd runs even without a usable key, and says so on its status page. At a restart
// it also replaces a refused file by the configuration that it last accepted.
Startup load_startup(const Options& options, Random& random);
void save_accepted_config(const Options& options, const Startup& startup);

}  // namespace hapair::ccm
