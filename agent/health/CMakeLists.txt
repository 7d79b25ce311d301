hapair_library(hapair_agent_health FRONT_END UNITY HEADERS protobuf
  SOURCES file_watch.cc health.cc
  LINKS fmt::fmt hapair_ccm_config
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_proto)
