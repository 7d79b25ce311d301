hapair_test(test_agent_drills UNITY HEADERS protobuf json
  SOURCES drill_config_test.cc drill_text_test.cc measurement_test.cc network_filter_test.cc readiness_test.cc report_test.cc
  LINKS hapair_agent_drills hapair_agent_config fmt::fmt)
