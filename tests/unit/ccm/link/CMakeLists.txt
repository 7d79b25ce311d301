hapair_test(test_ccm_link UNITY
  SOURCES beat_cost_test.cc beat_grid_test.cc network_test.cc
  LINKS hapair_ccm_base hapair_ccm_link hapair_ccm_wire LABELS unit)
