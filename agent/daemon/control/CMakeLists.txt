hapair_library(hapair_agent_control UNITY HEADERS protobuf
  SOURCES control_connection.cc control_rights.cc control_server.cc shorter_hold.cc
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_alerts hapair_agent_core hapair_agent_events hapair_agent_os
               hapair_ccm_base hapair_proto)
