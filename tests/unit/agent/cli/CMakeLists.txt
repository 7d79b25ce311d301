hapair_test(test_agent_cli HEADERS protobuf json
  SOURCES clients_text_test.cc commands_test.cc decision_summary_test.cc decision_watch_test.cc fleet_text_test.cc fsm_text_test.cc mailbox_test.cc node_survey_test.cc otherwise_test.cc rails_text_test.cc
          record_text_test.cc status_text_test.cc top_text_test.cc
  LINKS fmt::fmt hapair_agent_cli hapair_agent_core hapair_agent_control hapair_agent_mailbox)
target_compile_definitions(test_agent_cli PRIVATE
  HAPAIR_PROGRAM="$<TARGET_FILE:hapair>" HAPAIR_SCHEMAS="$<TARGET_FILE_DIR:hapair>/words/schema"
  HAPAIR_JSON_ANSWERS="${PROJECT_SOURCE_DIR}/tests/json_answers.py")
add_dependencies(test_agent_cli hapair)
