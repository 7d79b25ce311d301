hapair_test(test_agent_block
  SOURCES target_settings_test.cc
  LINKS hapair_agent_block)
