hapair_test(test_agent_alerts UNITY HEADERS protobuf json
  ALONE alert_book_test.cc
  SOURCES alert_agents_test.cc alert_book_test.cc cluster_alert_test.cc pair_alerts_test.cc
  LINKS hapair_agent_alerts hapair_agent_core)
