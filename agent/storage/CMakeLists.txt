hapair_library(hapair_agent_storage UNITY
  ALONE member_search.cc
  SOURCES block_device.cc conflicts.cc disk_layers.cc holder_names.cc holders.cc member_search.cc
          mount_table.cc pool_disks.cc resolver.cc storage_checker.cc storage_survey.cc tool_output.cc tool_reports.cc
          usage.cc write_caches.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_core hapair_agent_os hapair_ccm_base)
