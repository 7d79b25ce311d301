hapair_library(hapair_agent_state UNITY
  SOURCES state_file.cc state_format.cc state_store.cc state_witness.cc storage_format.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD Threads::Threads hapair_agent_core hapair_agent_os hapair_ccm_base hapair_ccm_wire)
