hapair_test(test_agent_daemon UNITY HEADERS protobuf
  SOURCES conflict_guard_test.cc connection_test.cc finding_table_test.cc health_test.cc holds_test.cc partner_link_test.cc readiness_result_test.cc readiness_watch_test.cc relay_frame_test.cc
          service_watchdog_test.cc summary_test.cc
  LINKS fmt::fmt hapair_agent_daemon hapair_agent_health hapair_agent_holds hapair_agent_readiness
        hapair_agent_relay hapair_ccm_daemon LABELS unit)
target_compile_definitions(test_agent_daemon PRIVATE HAPAIR_DOCS="${PROJECT_SOURCE_DIR}/docs/")
