# What the agent says, as Prometheus reads it. hapaird has nothing of it: it is asked by the control socket.
hapair_library(hapair_agent_metrics FRONT_END UNITY HEADERS protobuf json
  SOURCES channel_metrics.cc exporter.cc exposition.cc node_metrics.cc pool_metrics.cc
  LINKS hapair_agent_config hapair_agent_core hapair_agent_events hapair_agent_fencing hapair_ccm_wire hapair_heartbeat
  PUBLIC_LINKS PkgConfig::PROMETHEUS hapair_proto)
