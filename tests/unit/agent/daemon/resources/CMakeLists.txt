hapair_test(test_agent_resources UNITY
  SOURCES resources_test.cc vetoes_test.cc
  LINKS hapair_agent_resources)
