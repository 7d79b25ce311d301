hapair_test(test_agent_shell HEADERS protobuf json
  SOURCES action_ledger_test.cc alert_agents_test.cc alert_book_test.cc cluster_alert_test.cc cluster_teller_test.cc control_server_test.cc local_state_test.cc ownership_disks_test.cc pair_alerts_test.cc partner_fence_test.cc process_test.cc record_log_test.cc record_tally_test.cc
          resources_test.cc state_store_test.cc vetoes_test.cc
  LINKS hapair_agent_shell)
