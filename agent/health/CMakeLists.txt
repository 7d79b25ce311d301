hapair_library(hapair_agent_health FRONT_END UNITY HEADERS protobuf
  SOURCES directions.cc file_watch.cc finding.cc health.cc health_changes.cc hold_list.cc link_checks.cc node_findings.cc
          notices.cc replication_checks.cc service_checks.cc takeover_checks.cc
  LINKS fmt::fmt hapair_ccm_config
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_agent_holds hapair_agent_readiness hapair_ccm_base hapair_proto)
