hapair_test(test_ccm_server
  SOURCES client_registry_test.cc
  LINKS Threads::Threads hapair_ccm_client hapair_ccm_server hapair_ccm_watchdog LABELS unit)
