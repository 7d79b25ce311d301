hapair_program(hapair-demo-watcher UNITY
  SOURCES main.cc holding.cc node_view.cc overlap.cc
  LINKS hapair_ccm_base nlohmann_json::nlohmann_json)
