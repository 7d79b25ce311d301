hapair_test(test_agent_events UNITY HEADERS protobuf json
  SOURCES record_log_test.cc record_tally_test.cc
  LINKS Threads::Threads hapair_agent_control hapair_agent_events)
