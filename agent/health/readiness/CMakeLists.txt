hapair_library(hapair_agent_readiness UNITY
  SOURCES disk_check.cc need_check.cc readiness_call.cc readiness_watch.cc route_check.cc space_watch.cc
  LINKS fmt::fmt hapair_agent_address hapair_agent_reachability hapair_agent_reservation hapair_agent_storage
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
