hapair_test(test_agent_cli UNITY HEADERS protobuf json
  SOURCES apply_test.cc backup_file_test.cc share_edit_test.cc commands_test.cc dashboard_edit_test.cc witness_test.cc decision_watch_test.cc early_boot_survey_test.cc goals_test.cc mailbox_test.cc node_survey_test.cc protection_plan_test.cc
          progress_watch_test.cc rail_report_test.cc rotation_step_test.cc shared_disks_test.cc
  LINKS fmt::fmt hapair_agent_cli hapair_agent_core hapair_agent_control hapair_agent_mailbox)
target_compile_definitions(test_agent_cli PRIVATE
  HAPAIR_PROGRAM="$<TARGET_FILE:hapair>" HAPAIR_SCHEMAS="$<TARGET_FILE_DIR:hapair>/words/schema"
  HAPAIR_JSON_ANSWERS="${PROJECT_SOURCE_DIR}/tests/json_answers.py")
add_dependencies(test_agent_cli hapair)
