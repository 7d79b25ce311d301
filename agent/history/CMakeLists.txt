hapair_library(hapair_agent_history UNITY HEADERS protobuf
  SOURCES database.cc history_store.cc link_meter.cc near_misses.cc outage_causes.cc pool_recorder.cc sql_connection.cc
  LINKS PkgConfig::SQLITE fmt::fmt hapair_agent_core hapair_agent_os hapair_heartbeat
  PUBLIC_LINKS Threads::Threads hapair_ccm_base hapair_proto)
