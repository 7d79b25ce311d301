hapair_library(hapair_agent_resources
  SOURCES resource_call.cc resources.cc vetoes.cc
  LINKS hapair_ccm_base
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os)
