pkg_check_modules(netlink REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
hapair_library(hapair_agent_address UNITY
  SOURCES address_action.cc address_guard.cc address_record.cc announce.cc claim_listener.cc connection.cc connection_poll.cc
          interface_poll.cc namespace_link.cc netlink.cc network_namespace.cc route_plan.cc route_table.cc service_links.cc
          socket_table.cc
  LINKS PkgConfig::netlink fmt::fmt
  PUBLIC_LINKS hapair_agent_types hapair_agent_os hapair_ccm_base)
# std::stable_sort in libstdc++ 12 uses a deprecated function, and clang reports that.
target_compile_options(hapair_agent_address PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
