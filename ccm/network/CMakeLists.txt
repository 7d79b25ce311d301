hapair_library(hapair_ccm_network UNITY OPTIMISED
  SOURCES beat_exchange.cc beat_socket.cc disk_carrier.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_fabric_ip)
