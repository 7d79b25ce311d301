# The simulator's side of the seams: no clock, thread or descriptor; time comes with each call, chance from one seed.
hapair_library(hapair_test_sim OPTIMISED
  SOURCES sim_fabric.cc sim_network.cc sim_ports.cc sim_random.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_fabric hapair_ccm_ports hapair_ccm_wire)

hapair_test(sim_fabric_test SOURCES sim_fabric_test.cc ../unit/ccm/fabric/fabric_contract.cc LINKS hapair_test_sim LABELS unit)
hapair_test(sim_rails_test SOURCES sim_rails_test.cc LINKS hapair_test_sim hapair_ccm_daemon LABELS unit)

if(HAPAIR_SANITIZER)  # there the random schedules' own test runs the same worlds
  return()
endif()

# sim: two whole nodes' thinking through random schedules.
hapair_library(hapair_simulator UNITY OPTIMISED
  SOURCES program.cc coverage.cc crew.cc mutants.cc pair_coverage.cc run.cc shrink.cc tally.cc
  LINKS hapair_agent_core fmt::fmt hapair_arguments
  PUBLIC_LINKS hapair_test_world)
target_compile_definitions(hapair_simulator PRIVATE
  HAPAIR_MUTANTS="${CMAKE_CURRENT_SOURCE_DIR}/mutants" HAPAIR_BUILD="${PROJECT_BINARY_DIR}" HAPAIR_CMAKE="${CMAKE_COMMAND}")
hapair_program(sim SOURCES sim.cc LINKS hapair_simulator)
set_target_properties(sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
hapair_test(leap_test OPTIMISED SOURCES leap_test.cc LINKS hapair_test_world fmt::fmt LABELS scenario)
add_test(NAME sim.usage COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/usage_test $<TARGET_FILE:sim>)
add_test(NAME sim.mutants_can_be_made COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants/make_mutant --check)
set_tests_properties(sim.usage sim.mutants_can_be_made PROPERTIES LABELS scenario)

# One target a mutant, none of them in `all`. Its mutated source comes before the library that has the right one, so the linker
# takes every symbol of that file from the mutant.
file(GLOB mutants CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/mutants/*.mutant)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${mutants})  # each names its source file
foreach(mutant ${mutants})
  get_filename_component(name ${mutant} NAME_WE)
  file(STRINGS ${mutant} source REGEX "^file: " LIMIT_COUNT 1)
  string(REPLACE "file: " "" source "${source}")
  set(mutated ${CMAKE_CURRENT_BINARY_DIR}/mutants/${name}/${source})
  add_custom_command(OUTPUT ${mutated}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants/make_mutant ${mutant} ${mutated}
    DEPENDS ${mutant} ${PROJECT_SOURCE_DIR}/${source} ${CMAKE_CURRENT_SOURCE_DIR}/mutants/make_mutant VERBATIM)
  set(batch "")
  if(source MATCHES "^agent/core/[a-z]+/")
    file(GLOB batch ${PROJECT_SOURCE_DIR}/${CMAKE_MATCH_0}*.cc)
    list(REMOVE_ITEM batch ${PROJECT_SOURCE_DIR}/${source})
  endif()
  file(STRINGS ${mutant} scenario REGEX "^scenario: ")
  set(main sim.cc)
  if(scenario)
    set(main ../scenario/run_scenario.cc)
  endif()
  add_executable(sim-${name} EXCLUDE_FROM_ALL ${main} ${mutated} ${batch})
  hapair_batch_by_folder(sim-${name})
  set_target_properties(sim-${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/mutants)
  target_link_libraries(sim-${name} PRIVATE hapair_simulator hapair_test_script hapair_agent_core fmt::fmt)
  hapair_compile(sim-${name})
endforeach()
