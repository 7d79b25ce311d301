hapair_test(handshake_test UNITY OPTIMISED SOURCES attempt_test.cc handshake_test.cc explore_test.cc model.cc LINKS hapair_ccm_handshake LABELS unit)
