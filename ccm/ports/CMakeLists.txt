hapair_library(hapair_ccm_ports UNITY
  SOURCES direct_orders.cc hosted_port.cc port_allocator.cc port_host.cc port_memory.cc port_sender.cc port_thread.cc
          truncation_guard.cc
  LINKS Threads::Threads
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_fabric hapair_ccm_session)
