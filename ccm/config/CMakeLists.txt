include(${PROJECT_SOURCE_DIR}/cmake/KeyTable.cmake)
hapair_key_table(${PROJECT_SOURCE_DIR}/deploy/config/hapair.schema.json ${CMAKE_CURRENT_BINARY_DIR}/key_table.inc)

hapair_library(hapair_ccm_config UNITY
  SOURCES accepted_config.cc document.cc early_boot_config.cc early_boot_note.cc keys.cc pair_config.cc json_tokens.cc plain_json.cc positions.cc shared_file.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_poison nlohmann_json::nlohmann_json)
target_include_directories(hapair_ccm_config PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
