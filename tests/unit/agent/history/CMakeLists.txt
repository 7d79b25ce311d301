hapair_test(test_agent_history UNITY HEADERS protobuf
  SOURCES availability_test.cc database_test.cc near_misses_test.cc pool_recorder_test.cc
  LINKS hapair_agent_history hapair_agent_history_views)
target_compile_definitions(test_agent_history PRIVATE HAPAIR_HISTORY_1="${CMAKE_CURRENT_SOURCE_DIR}/history-1.sql")
