hapair_library(hapair_ccm_fabric_shm UNITY ALONE shm_port_fabric.cc
  SOURCES exposed_page.cc message_ring.cc partner_memory.cc port_file.cc port_socket.cc sealed_memory.cc shm_fabric.cc
          shm_port_end.cc shm_port_fabric.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_fabric)

add_subdirectory(tool)
