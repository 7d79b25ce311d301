hapair_test(test_agent_state
  SOURCES state_store_test.cc
  LINKS hapair_agent_state hapair_ccm_base)
