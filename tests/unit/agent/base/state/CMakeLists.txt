hapair_test(test_agent_state
  SOURCES round_trip_test.cc state_store_test.cc storage_format_test.cc
  LINKS hapair_agent_state hapair_agent_core hapair_ccm_base hapair_ccm_wire)
