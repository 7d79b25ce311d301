hapair_test(fabric_test
  SOURCES fabric_contract.cc two_hosts.cc page_server.cc shm_fabric_test.cc port_file_test.cc iwarp/iwarp_fabric_test.cc
          port_fabric_contract.cc iwarp/iwarp_port_fabric_test.cc shm/shm_port_fabric_test.cc shm/shm_hostile_test.cc
          shm/message_ring_test.cc
  LINKS hapair_ccm_fabric_shm hapair_ccm_fabric_iwarp LABELS unit)
add_dependencies(fabric_test hapair-shm-port)
target_compile_definitions(fabric_test PRIVATE SHM_PORT_PROGRAM="$<TARGET_FILE:hapair-shm-port>")

hapair_test(iwarp_test UNITY SOURCES iwarp/mpa_test.cc iwarp/port_protection_test.cc iwarp/stream_test.cc
  LINKS hapair_ccm_fabric_iwarp LABELS unit)
