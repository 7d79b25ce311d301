# cmake --build --preset dev -t format | format-check | tidy | tidy-recent | tidy-deep | check
find_program(CLANG_FORMAT clang-format-19)
find_program(SHELLCHECK shellcheck)

set(lint_dirs ccm heartbeat agent tests deploy)
file(GLOB_RECURSE lint_sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ccm/*.cc ccm/*.h heartbeat/*.cc heartbeat/*.h agent/*.cc agent/*.h tests/*.cc tests/*.h deploy/*.cc deploy/*.h)

if(CLANG_FORMAT)
  add_custom_target(format COMMAND ${CLANG_FORMAT} -i ${lint_sources} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
  add_custom_target(format-check COMMAND ${CLANG_FORMAT} --dry-run --Werror ${lint_sources}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
endif()
add_custom_target(tidy COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/tidy USES_TERMINAL)
add_custom_target(tidy-recent COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/tidy --recent USES_TERMINAL)
add_custom_target(tidy-deep COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/tidy --deep USES_TERMINAL)
if(SHELLCHECK)
  add_custom_target(shell-check COMMAND ${PROJECT_SOURCE_DIR}/tests/lint-shell WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
endif()
add_custom_target(new-code-check COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/new-code)
get_property(targets GLOBAL PROPERTY hapair_targets)
file(WRITE ${PROJECT_BINARY_DIR}/targets.txt "${targets}")
add_custom_target(layers-check COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/layers ${PROJECT_BINARY_DIR}/targets.txt)
add_custom_target(agent-names-check COMMAND ${PROJECT_SOURCE_DIR}/tests/lint/agent-names)
add_custom_target(ansible-check COMMAND env LC_ALL=C.UTF-8 ansible-lint -q --offline --strict --profile production site.yml roles
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/deploy/ansible)
if(CLANG_FORMAT AND SHELLCHECK)
  add_custom_target(check DEPENDS format-check shell-check new-code-check layers-check agent-names-check ansible-check)
endif()
