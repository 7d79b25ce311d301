hapair_test(watchdog_test UNITY SOURCES fed_until_record_test.cc feed_test.cc linux_watchdog_test.cc sysrq_test.cc
  LINKS hapair_ccm_watchdog LABELS unit)
