hapair_library(hapair_ccm_server UNITY
  SOURCES client_placement.cc client_registry.cc pair_board.cc port_broker.cc
  LINKS hapair_ccm_version
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_link hapair_ccm_ports hapair_ccm_session hapair_ccm_wire)
