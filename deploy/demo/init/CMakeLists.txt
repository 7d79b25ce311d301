hapair_program(hapair-demo-init FRONT_END UNITY
  SOURCES main.cc machine.cc root.cc service.cc spec.cc
  LINKS hapair_ccm_base nlohmann_json::nlohmann_json)
