hapair_library(hapair_agent_events UNITY HEADERS protobuf
  SOURCES histogram.cc record_log.cc record_tally.cc record_text.cc
  LINKS PkgConfig::SYSTEMD hapair_agent_os hapair_ccm_wire nlohmann_json::nlohmann_json
  PUBLIC_LINKS Threads::Threads hapair_agent_core hapair_ccm_base hapair_proto)
