# One target per folder. Links are private unless a public header of the folder shows the other folder's types.
#
#   hapair_library(NAME [OPTIMISED | FRONT_END] [UNITY [ALONE ...]] [HEADERS protobuf json] SOURCES ... LINKS ... PUBLIC_LINKS ...)
#   hapair_program(NAME [IN FOLDER] [FRONT_END] [UNITY] [HEADERS ...] SOURCES ... LINKS ...)
#   hapair_test(NAME [OPTIMISED] [UNITY [ALONE ...]] [HEADERS ...] SOURCES ... LINKS ... LABELS ...)
#
# OPTIMISED  Explorations and fuzzers call it millions of times, so it is optimized in every build.
# FRONT_END  It is outside the heartbeat and decision loops, so HAPAIR_QUICK_FRONT_ENDS compiles it without optimization.
# UNITY      Its sources are compiled in batches, which share template instantiations. File-local names must be unique.
#            Not for code that has simulator mutants, which replace single object files, nor for libraries of
#            which small programs link only a part.
# ALONE      Sources that stay out of the batches, because their file-local names are not unique.
# IN         The program's folder in a build tree. It is the same in every release, so that tests can mix releases.
# HEADERS    Large headers to precompile in addition to the standard library.
include(HapairOptions)
include(HapairPrecompiled)

# Applies the caller's ARG_OPTIMISED, ARG_FRONT_END, ARG_UNITY, ARG_ALONE and ARG_HEADERS.
function(hapair_compile name)
  set(level "")
  if(HAPAIR_SANITIZER AND ARG_OPTIMISED)
    set(level -O1)
  elseif(HAPAIR_QUICK_FRONT_ENDS AND ARG_OPTIMISED)
    set(level -O2)
  elseif(HAPAIR_SANITIZER OR (ARG_FRONT_END AND HAPAIR_QUICK_FRONT_ENDS) OR (gtest IN_LIST ARG_HEADERS AND NOT ARG_OPTIMISED))
    set(level -O0)
  endif()
  target_compile_options(${name} PRIVATE ${level})
  target_link_libraries(${name} PRIVATE hapair_options)
  if(ARG_UNITY AND HAPAIR_UNITY)
    set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 24)
    set_property(SOURCE ${ARG_ALONE} PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
  hapair_precompile(${name} "${level}" ${ARG_HEADERS})
  # For tests/lint/layers.
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  string(REPLACE ";" " " row "${name}|${folder}|${ARG_LINKS}|${ARG_PUBLIC_LINKS}")
  set_property(GLOBAL APPEND_STRING PROPERTY hapair_targets "${row}\n")
endfunction()

# Compiles the target's sources in one batch for each folder of agent/core. A simulator mutant replaces a whole batch.
# The sources in arbiter share file-local names.
function(hapair_batch_by_folder name)
  if(NOT HAPAIR_UNITY)
    return()
  endif()
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${name} SOURCES)
  foreach(source ${sources})
    get_filename_component(source ${source} ABSOLUTE)
    if(source MATCHES "/agent/core/([a-z]+)/[^/]+$" AND NOT CMAKE_MATCH_1 STREQUAL "arbiter")
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${CMAKE_MATCH_1})
    endif()
  endforeach()
endfunction()

function(hapair_library name)
  cmake_parse_arguments(ARG "UNITY;OPTIMISED;FRONT_END" "" "ALONE;HEADERS;SOURCES;LINKS;PUBLIC_LINKS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  hapair_compile(${name})
  target_link_libraries(${name} PUBLIC ${ARG_PUBLIC_LINKS} PRIVATE ${ARG_LINKS})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
endfunction()

function(hapair_program name)
  cmake_parse_arguments(ARG "UNITY;FRONT_END" "IN" "HEADERS;SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  if(ARG_IN)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/${ARG_IN})
  endif()
  hapair_compile(${name})
  target_link_libraries(${name} PRIVATE ${ARG_LINKS})
endfunction()

# A test program mirrors one source folder; every TEST in it becomes a ctest entry of its own.
function(hapair_test name)
  cmake_parse_arguments(ARG "UNITY;OPTIMISED" "" "ALONE;HEADERS;SOURCES;LINKS;LABELS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  list(APPEND ARG_HEADERS gtest)
  hapair_compile(${name})
  target_link_libraries(${name} PRIVATE ${ARG_LINKS} GTest::gtest GTest::gtest_main GTest::gmock)
  gtest_discover_tests(${name} PROPERTIES LABELS "${ARG_LABELS}" DISCOVERY_TIMEOUT 60)
endfunction()

# hapair_host_test(NAME SCRIPT ARGUMENTS...): a Python test on real namespaces and devices, in a world named after the
# test.
function(hapair_host_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 -B -E -s ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS host ENVIRONMENT HAPAIR_WORLD=${name} SKIP_RETURN_CODE 77 TIMEOUT 900)
endfunction()
