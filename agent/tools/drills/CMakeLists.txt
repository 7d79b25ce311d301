hapair_library(hapair_agent_drills FRONT_END UNITY HEADERS protobuf json
  SOURCES archive.cc catalogue.cc fault_injectors.cc drill_run.cc drill_text.cc drill_views.cc guardian.cc iscsi_reads.cc
          line_session.cc measurement.cc network_filter.cc nfs_requests.cc partner_power.cc probe.cc readiness.cc recovery.cc
          report.cc report_html.cc scarcity.cc schedule.cc setting.cc smb_echoes.cc
          acceptance.cc acceptance_part.cc acceptance_report.cc acceptance_steps.cc inventory.cc
          power_button.cc power_device_injector.cc power_device_test.cc watchdog_injector.cc watchdog_test.cc
  LINKS hapair_ccm_version PkgConfig::SYSTEMD Threads::Threads fmt::fmt hapair_agent_control hapair_agent_fencing hapair_agent_health hapair_agent_resources
        PkgConfig::NFS hapair_agent_address hapair_agent_mounts hapair_ccm_client hapair_ccm_fabric_shm
  PUBLIC_LINKS hapair_agent_client hapair_agent_config hapair_agent_iscsi hapair_agent_os hapair_agent_render
               hapair_ccm_base hapair_ccm_config nlohmann_json::nlohmann_json)
