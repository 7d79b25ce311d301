hapair_library(hapair_agent_reachability UNITY
  SOURCES frame_probe.cc network_watch.cc pinger.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_address hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
