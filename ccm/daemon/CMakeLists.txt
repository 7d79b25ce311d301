hapair_library(hapair_ccm_daemon UNITY
  SOURCES ccm.cc options.cc poison_keeper.cc startup.cc watchdog_keeper.cc
  LINKS hapair_ccm_version hapair_ccm_ports
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_boot hapair_ccm_config hapair_ccm_fabric hapair_ccm_link hapair_ccm_poison
               hapair_ccm_server hapair_ccm_watchdog hapair_ccm_wire)

hapair_program(ccmd SOURCES main.cc LINKS hapair_ccm_version hapair_ccm_boot hapair_ccm_daemon)
# Locked in memory, and copied into an initramfs: few libraries, small stacks.
if(NOT HAPAIR_SANITIZER)
  target_link_options(ccmd PRIVATE -static-libstdc++ -static-libgcc -Wl,--gc-sections)
endif()
