hapair_test(test_agent_drbd
  SOURCES drbd_test.cc
  LINKS hapair_agent_drbd)
