hapair_test(test_agent_resources
  SOURCES resources_test.cc vetoes_test.cc
  LINKS hapair_agent_resources)
