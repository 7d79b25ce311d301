hapair_test(test_agent_resources UNITY
  SOURCES nvmet_check_test.cc resources_test.cc vetoes_test.cc
  LINKS hapair_agent_resources)
