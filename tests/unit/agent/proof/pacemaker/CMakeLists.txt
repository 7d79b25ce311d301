hapair_test(test_agent_pacemaker
  SOURCES cluster_teller_test.cc
  LINKS hapair_agent_pacemaker hapair_ccm_base)
