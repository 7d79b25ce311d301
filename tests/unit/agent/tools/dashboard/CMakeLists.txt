hapair_test(test_agent_dashboard UNITY HEADERS protobuf json
  SOURCES access_test.cc dashboard_config_test.cc dashboard_test.cc decisions_test.cc drill_list_test.cc
  LINKS hapair_agent_dashboard hapair_agent_control)
