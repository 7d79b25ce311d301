hapair_test(test_agent_os UNITY
  SOURCES run_to_end_test.cc action_ledger_test.cc local_state_test.cc process_table_test.cc process_test.cc
          file_trust_test.cc secrets_test.cc spawn_test.cc
  LINKS PkgConfig::SYSTEMD hapair_agent_os hapair_ccm_base)
