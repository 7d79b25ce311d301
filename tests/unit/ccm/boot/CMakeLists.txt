hapair_test(test_ccm_boot
  SOURCES phase_record_test.cc
  LINKS hapair_ccm_boot LABELS unit)
