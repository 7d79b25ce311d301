hapair_library(hapair_agent_config UNITY
  ALONE pair_comparison.cc resource_config.cc stop_times.cc
  SOURCES address_config.cc agent_config.cc alert_config.cc block_targets.cc config_hash.cc container_promise.cc dashboard_config.cc drbd_config.cc drill_config.cc
          fence_programs.cc fence_type.cc fence_type_agent.cc fence_type_ipmi.cc fence_type_poison.cc fence_type_scsi.cc
          fence_config.cc file_servers.cc forecast.cc limits.cc live_parameters.cc ocf_program.cc pacemaker_config.cc pair_comparison.cc programs_missing.cc
          reload_rules.cc reservation_config.cc resource_config.cc stop_times.cc uncovered.cc usage.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_block hapair_agent_core hapair_agent_files hapair_agent_os hapair_ccm_config hapair_heartbeat)
