find_package(PkgConfig REQUIRED)
pkg_check_modules(rdma REQUIRED IMPORTED_TARGET libibverbs librdmacm)
hapair_library(hapair_ccm_fabric_verbs UNITY
  ALONE dialer.cc port_memory.cc verbs_port_fabric.cc
  SOURCES acceptor.cc capabilities.cc cm.cc completions.cc connector.cc device.cc device_probe.cc dialer.cc inbound.cc pages.cc pair.cc
    port_end.cc port_memory.cc slow_calls.cc verbs_fabric.cc verbs_port_fabric.cc worker_thread.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_fabric hapair_ccm_fabric_ip PkgConfig::rdma)
