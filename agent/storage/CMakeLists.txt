hapair_library(hapair_agent_storage UNITY
  SOURCES block_device.cc conflict_guard.cc conflicts.cc filesystem_agent.cc holder_names.cc holders.cc mount_table.cc
          resolver.cc storage_checker.cc storage_survey.cc tool_reports.cc usage_records.cc write_caches.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
