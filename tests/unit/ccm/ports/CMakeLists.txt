hapair_test(ports_test UNITY
  SOURCES message_grants_test.cc port_host_test.cc hostile_client_test.cc
  LINKS hapair_ccm_ports hapair_ccm_fabric_shm LABELS unit)
