hapair_program(hapair-demo-client UNITY
  SOURCES main.cc block.cc ledger.cc load.cc verify.cc
  LINKS hapair_ccm_base hapair_agent_iscsi nlohmann_json::nlohmann_json hapair_arguments)
