# Fuzz targets for every parser of bytes from outside: coverage-guided, with clang's libFuzzer (preset asan). Each is also
# a test: what it begins with, and as many runs as take a few seconds. tests/fuzz/run TARGET SECONDS goes on from there.
add_custom_target(fuzz)
hapair_program(fuzz_seeds SOURCES seeds.cc LINKS hapair_agent_corosync hapair_ccm_fabric_iwarp)
add_dependencies(fuzz fuzz_seeds)
add_test(NAME fuzz.seeds COMMAND fuzz_seeds ${CMAKE_CURRENT_BINARY_DIR}/seeds)
set_tests_properties(fuzz.seeds PROPERTIES LABELS fuzz FIXTURES_SETUP fuzz_seeds)

function(hapair_fuzz name runs)
  hapair_program(fuzz_${name} SOURCES ${name}.cc LINKS ${ARGN})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzz fuzz_${name})
  # One seed of chance, so that the same tree gives the same result.
  add_test(NAME fuzz.${name} COMMAND fuzz_${name} -seed=1 -runs=${runs} -timeout=60 -print_final_stats=1
    -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/finding-${name}- ${CMAKE_CURRENT_BINARY_DIR}/seeds/${name})
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz FIXTURES_REQUIRED fuzz_seeds)
endfunction()

hapair_fuzz(mpa 200000 hapair_ccm_fabric_iwarp)
hapair_fuzz(segment 1000000 hapair_ccm_fabric_iwarp)
hapair_fuzz(iwarp_stream 12000 hapair_ccm_fabric_iwarp)
hapair_fuzz(status_page 100000 hapair_ccm_handshake)
hapair_fuzz(mailbox_record 40000 hapair_ccm_handshake)
hapair_fuzz(beat_datagram 120000 hapair_ccm_network)
hapair_fuzz(notice 300000 hapair_ccm_wire)
hapair_fuzz(ownership_slot 300000 hapair_ccm_wire)
hapair_fuzz(fleet_message 300000 hapair_agent_corosync)
hapair_fuzz(connect_data 1000000 hapair_ccm_wire)
hapair_fuzz(client_packets 3000 hapair_ccm_server)
