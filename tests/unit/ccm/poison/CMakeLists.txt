hapair_test(poison_test UNITY SOURCES giver_test.cc taker_test.cc LINKS hapair_ccm_poison LABELS unit)
