hapair_library(hapair_agent_iscsi
  SOURCES session.cc
  LINKS PkgConfig::ISCSI
  PUBLIC_LINKS hapair_ccm_base)
