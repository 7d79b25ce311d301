hapair_library(hapair_ccm_config UNITY
  SOURCES accepted_config.cc document.cc early_boot_config.cc early_boot_note.cc pair_config.cc plain_json.cc positions.cc shared_file.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_poison nlohmann_json::nlohmann_json)
