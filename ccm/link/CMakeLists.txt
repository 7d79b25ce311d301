hapair_library(hapair_ccm_link UNITY ALONE rail.cc
  SOURCES beat_cost.cc beat_grid.cc fabrics.cc network.cc rail.cc rail_probe.cc
  LINKS hapair_ccm_fabric_iwarp hapair_ccm_fabric_shm hapair_ccm_fabric_verbs
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_config hapair_ccm_fabric hapair_ccm_handshake hapair_ccm_network
               hapair_ccm_poison hapair_ccm_wire)
