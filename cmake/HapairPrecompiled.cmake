# Precompiled headers, one for each combination of header set and optimization level that a target asks for.
# They hide missing includes, so clang-tidy and tests/product-build compile without them.
set(hapair_headers_standard
  <algorithm> <array> <atomic> <chrono> <cstring> <deque> <expected> <filesystem> <fstream> <functional> <map> <memory>
  <optional> <set> <span> <sstream> <string> <string_view> <thread> <utility> <variant> <vector> <fmt/core.h>)
set(hapair_headers_protobuf <proto/control.pb.h>)
set(hapair_headers_json <nlohmann/json.hpp>)
set(hapair_headers_gtest <gmock/gmock.h> <gtest/gtest.h>)

# hapair_precompile(TARGET LEVEL [protobuf] [json] [gtest]). LEVEL is an -O option, or empty for the build type's.
function(hapair_precompile name level)
  if(CMAKE_DISABLE_PRECOMPILE_HEADERS)
    return()
  endif()
  set(sets standard ${ARGN})
  string(JOIN "_" provider hapair_pch${level} ${sets})
  if(NOT TARGET ${provider})
    add_library(${provider} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/precompiled.cc)
    target_compile_options(${provider} PRIVATE ${level})
    target_link_libraries(${provider} PRIVATE hapair_options fmt::fmt)
    if(protobuf IN_LIST sets)
      target_link_libraries(${provider} PRIVATE hapair_proto_generated)
    endif()
    if(gtest IN_LIST sets)
      target_link_libraries(${provider} PRIVATE GTest::gtest GTest::gmock)
    endif()
    foreach(set ${sets})
      target_precompile_headers(${provider} PRIVATE ${hapair_headers_${set}})
    endforeach()
  endif()
  # The compiler accepts the header only with the macros that it was compiled with.
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:${provider},COMPILE_DEFINITIONS>)
  target_precompile_headers(${name} REUSE_FROM ${provider})
  # With a precompiled <string>, gcc 12 and 14 report false overflows in std::to_string(n) + "text".
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_options(${name} PRIVATE -Wno-array-bounds -Wno-stringop-overflow)
  endif()
endfunction()
