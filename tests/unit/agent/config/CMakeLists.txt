hapair_test(test_agent_config UNITY
  SOURCES agent_config_test.cc arbiter_config_test.cc container_promise_test.cc digests_test.cc forecast_test.cc gate_cover_test.cc keys_test.cc
          recommended_setup_test.cc reservation_config_test.cc
  LINKS fmt::fmt hapair_agent_config hapair_agent_readiness hapair_agent_storage)
target_compile_definitions(test_agent_config PRIVATE HAPAIR_SOURCE="${PROJECT_SOURCE_DIR}"
                           HAPAIR_EXAMPLE_CONFIG="${PROJECT_SOURCE_DIR}/deploy/config/hapair.example.json")
