hapair_library(hapair_agent_config UNITY
  ALONE pair_comparison.cc resource_config.cc stop_times.cc
  SOURCES agent_config.cc alert_config.cc config_hash.cc container_promise.cc dashboard_config.cc drill_config.cc exposure.cc
          fence_programs.cc fence_type.cc fence_type_agent.cc fence_type_ipmi.cc fence_type_poison.cc fence_type_scsi.cc
          fence_config.cc forecast.cc forecast_facts.cc forecast_mains.cc forecast_outcomes.cc gate_cover.cc lease_times.cc limits.cc
          named_files.cc own_bmc.cc
          pacemaker_config.cc pair_comparison.cc programs_missing.cc recommended_setup.cc
          reload_rules.cc reservation_config.cc resource_config.cc stop_times.cc takeover_timeline.cc uncovered.cc
  LINKS fmt::fmt hapair_agent_drbd
  PUBLIC_LINKS hapair_agent_core hapair_agent_os hapair_agent_types hapair_ccm_config hapair_heartbeat)
