hapair_library(hapair_ccm_container UNITY
  SOURCES container_timer.cc node_init.cc voice.cc watchdog_service.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire)

hapair_program(hapair-node-init SOURCES main.cc LINKS hapair_ccm_version hapair_ccm_container)
# It has to run in any image that has a libc.
if(NOT HAPAIR_SANITIZER)
  target_link_options(hapair-node-init PRIVATE -static-libstdc++ -static-libgcc -Wl,--gc-sections)
endif()
