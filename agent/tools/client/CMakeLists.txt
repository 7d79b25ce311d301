hapair_library(hapair_agent_client FRONT_END UNITY HEADERS protobuf json
  SOURCES contact.cc control_client.cc length.cc password.cc
  LINKS PkgConfig::SODIUM hapair_ccm_config
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_client hapair_proto)
