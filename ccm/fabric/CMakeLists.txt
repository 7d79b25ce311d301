hapair_library(hapair_ccm_fabric UNITY ALONE port_gate.cc
  SOURCES own_connection.cc port_book.cc port_gate.cc traced_fabric.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire)

add_subdirectory(ip)
add_subdirectory(iwarp)
add_subdirectory(shm)
add_subdirectory(verbs)
