hapair_test(session_test UNITY OPTIMISED
  SOURCES session_test.cc session_rails_test.cc explore_test.cc protection_test.cc model.cc
  LINKS hapair_ccm_session LABELS unit)
