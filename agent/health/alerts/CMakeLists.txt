hapair_library(hapair_agent_alerts UNITY HEADERS protobuf
  ALONE cluster_alert.cc
  SOURCES alert_agents.cc alert_book.cc cluster_alert.cc pair_alerts.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base hapair_proto)
