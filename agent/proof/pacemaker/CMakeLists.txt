hapair_library(hapair_agent_pacemaker UNITY
  SOURCES cluster_reporter.cc membership_check.cc
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
