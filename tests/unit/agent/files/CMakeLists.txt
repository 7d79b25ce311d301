hapair_test(test_agent_files
  SOURCES exports_test.cc saved_answers_test.cc shares_test.cc
  LINKS hapair_agent_files)
