hapair_test(test_agent_mailbox
  SOURCES ownership_disks_test.cc
  LINKS hapair_agent_mailbox hapair_ccm_base)
