hapair_library(hapair_ccm_client
  SOURCES client.cc direct_path.cc early_consumer.cc kept_memory.cc not_inherited.cc pair_watch.cc ports.cc
  LINKS hapair_ccm_ports
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire)
hapair_library(hapair_ccm_direct
  SOURCES direct_fabrics.cc
  LINKS hapair_ccm_fabric_iwarp hapair_ccm_fabric_verbs hapair_ccm_wire
  PUBLIC_LINKS hapair_ccm_client hapair_ccm_fabric)

# For storage software in C: one library with nothing but hapair_ports.h to be seen of it.
add_library(hapair_ports SHARED hapair_ports.cc)
target_link_libraries(hapair_ports PRIVATE hapair_options hapair_ccm_direct)
target_link_options(hapair_ports PRIVATE -Wl,--exclude-libs,ALL)
set_target_properties(hapair_ports PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR})

add_subdirectory(examples)
