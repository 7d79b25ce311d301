hapair_test(test_agent_fencing UNITY
  SOURCES bmc_check_test.cc contract_test.cc fence_monitor_test.cc fencer_test.cc partner_fence_test.cc boot_record_test.cc trust_test.cc
  LINKS hapair_agent_fencing)
