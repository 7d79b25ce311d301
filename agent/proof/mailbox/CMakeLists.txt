hapair_library(hapair_agent_mailbox UNITY
  SOURCES mailbox_arbiter.cc ownership_disk.cc ownership_disks.cc
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base
               hapair_ccm_client hapair_ccm_wire)
