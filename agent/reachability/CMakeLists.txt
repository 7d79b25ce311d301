hapair_library(hapair_agent_reachability UNITY
  SOURCES frame_probe.cc interface_poll.cc network_watch.cc pinger.cc service_links.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
