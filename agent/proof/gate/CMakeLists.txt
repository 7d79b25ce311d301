pkg_check_modules(bpf REQUIRED IMPORTED_TARGET libbpf)
pkg_check_modules(netlink REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
hapair_library(hapair_agent_gate UNITY
  SOURCES gate_filters.cc gate_program.cc
  LINKS PkgConfig::bpf PkgConfig::netlink fmt::fmt
  PUBLIC_LINKS hapair_agent_address hapair_ccm_base)
