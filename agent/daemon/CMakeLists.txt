hapair_library(hapair_agent_daemon UNITY HEADERS protobuf
  SOURCES agent.cc alert_service.cc arbiter_service.cc beat_times.cc cluster_fence.cc conflict_guard.cc connection_mirror.cc
          engine_config.cc fence_service.cc fleet_service.cc gate_service.cc health_service.cc history_service.cc hold_service.cc node_checks.cc report_exchange.cc
          service_summary.cc consumer_view.cc partner_link.cc partner_problem.cc pool_services.cc pool_storage.cc reason_record.cc reload_plan.cc reloader.cc replication_service.cc sign_service.cc
          identify_call.cc identity_service.cc service_watchdog.cc startup.cc status_report.cc usage_records.cc watchdog_service.cc
  LINKS hapair_ccm_version fmt::fmt hapair_ccm_watchdog hapair_arguments nlohmann_json::nlohmann_json
  PUBLIC_LINKS hapair_agent_reservation PkgConfig::SYSTEMD hapair_agent_address hapair_agent_alerts hapair_agent_config hapair_agent_control hapair_agent_core
               hapair_agent_corosync hapair_agent_drbd hapair_agent_events hapair_agent_fencing hapair_agent_gate hapair_agent_health hapair_agent_history hapair_agent_holds
               hapair_agent_readiness hapair_agent_relay hapair_agent_mailbox hapair_agent_os
               hapair_agent_pacemaker hapair_agent_reachability hapair_agent_resources hapair_agent_rules hapair_agent_state hapair_agent_storage hapair_ccm_base hapair_ccm_client
               hapair_ccm_config hapair_ccm_wire hapair_heartbeat hapair_proto)

hapair_program(hapaird HEADERS protobuf SOURCES hapaird.cc LINKS hapair_ccm_version hapair_agent_daemon hapair_agent_readiness hapair_arguments nlohmann_json::nlohmann_json)
