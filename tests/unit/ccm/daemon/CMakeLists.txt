# The client library is tested here too: against a real ccmd, or not at all.
hapair_test(ccmd_test
  SOURCES ccmd_test.cc client_test.cc early_boot_test.cc interconnect_test.cc poison_test.cc ports_test.cc
          rail_test.cc running_ccmd.cc watchdog_keeper_test.cc
  LINKS hapair_ccm_client hapair_ccm_daemon hapair_ccm_fabric_shm LABELS unit)
add_dependencies(ccmd_test ccmd)
target_compile_definitions(ccmd_test PRIVATE CCMD_PROGRAM="$<TARGET_FILE:ccmd>")
