# The product's registry with one more line. The two files that read it replace those in the libraries.
set(types ${PROJECT_SOURCE_DIR}/agent/types)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${types}/folders.inc)
file(READ ${types}/folders.inc registry)
file(CONFIGURE OUTPUT agent/types/folders.inc CONTENT "${registry}HAPAIR_TYPES(example)\n")
hapair_test(test_example_type UNITY HEADERS json
  SOURCES example_setup.cc example_test.cc example_type.cc ${types}/resource_type.cc ${types}/setup/type_setup.cc
          ${PROJECT_SOURCE_DIR}/agent/tools/cli/setup/option_list.cc ${PROJECT_SOURCE_DIR}/agent/tools/cli/setup/pair_plan.cc
          ${PROJECT_SOURCE_DIR}/agent/tools/cli/setup/lasting_names.cc
          ${PROJECT_SOURCE_DIR}/agent/tools/cli/setup/pool_plan.cc
  LINKS hapair_agent_config hapair_agent_rules hapair_agent_type_setup)
target_include_directories(test_example_type BEFORE PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

add_test(NAME NewType.DoesNotCompileWithoutItsUsages
  COMMAND ${CMAKE_CXX_COMPILER} -std=c++2b -fsyntax-only -DWITHOUT_USAGES -I${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/example_type.cc)
set_tests_properties(NewType.DoesNotCompileWithoutItsUsages PROPERTIES PASS_REGULAR_EXPRESSION
  "error: [^\n]*abstract.*usages;method 'usages'.*error: [^\n]*abstract")  # from gcc or clang
add_test(NAME NewType.DoesNotCompileWithoutItsRehearsal
  COMMAND ${CMAKE_CXX_COMPILER} -std=c++2b -fsyntax-only -DWITHOUT_REHEARSAL -I${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/example_type.cc)
set_tests_properties(NewType.DoesNotCompileWithoutItsRehearsal PROPERTIES PASS_REGULAR_EXPRESSION
  "error: [^\n]*abstract.*rehearse;method 'rehearse'.*error: [^\n]*abstract")  # from gcc or clang
