hapair_test(test_agent_resources UNITY
  SOURCES node_activity_test.cc resources_test.cc vetoes_test.cc
  LINKS hapair_agent_resources)
