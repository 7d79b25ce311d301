# hapair-files needs only these, and starts faster without the rest.
hapair_library(hapair_agent_mounts UNITY
  SOURCES block_device.cc mount_table.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_os)

hapair_library(hapair_agent_storage UNITY
  ALONE member_search.cc
  SOURCES conflicts.cc disk_layers.cc holder_names.cc holders.cc member_search.cc
          pool_disks.cc resolver.cc storage_checker.cc storage_survey.cc tool_output.cc tool_reports.cc
          usage.cc write_caches.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_core hapair_agent_mounts hapair_agent_os hapair_ccm_base)
