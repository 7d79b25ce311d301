hapair_library(hapair_agent_relay FRONT_END UNITY HEADERS protobuf
  SOURCES frame.cc relay.cc relay_port.cc
  LINKS PkgConfig::SODIUM
  PUBLIC_LINKS hapair_agent_os hapair_ccm_base hapair_ccm_client hapair_ccm_config hapair_ccm_wire hapair_proto)
