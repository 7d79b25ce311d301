hapair_test(test_agent_reachability
  SOURCES service_links_test.cc
  LINKS hapair_agent_reachability)
