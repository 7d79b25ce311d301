set(HAPAIR_BUILD_ID "" CACHE STRING "Build ID of at most 12 characters (default: the commit, or a hash of the sources)")
add_custom_target(hapair_build_id BYPRODUCTS build_id.h VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DVERSION=${PROJECT_VERSION} -DID=${HAPAIR_BUILD_ID}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/build_id.h -P ${PROJECT_SOURCE_DIR}/cmake/BuildId.cmake)

hapair_library(hapair_ccm_version SOURCES version.cc)
add_dependencies(hapair_ccm_version hapair_build_id)
target_include_directories(hapair_ccm_version PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
