# Worked examples of the client library. A mirror of a log is what an NVRAM mirror does with its ports.
hapair_program(mirror
  SOURCES main.cc receiver.cc record.cc sender.cc verify.cc
  LINKS hapair_ccm_base hapair_ccm_client hapair_arguments)

# The C examples include the header by its installed name.
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/include)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/ccm/client ${CMAKE_CURRENT_BINARY_DIR}/include/hapair SYMBOLIC)
foreach(source ping_pong.c write-log/write_log.c)
  cmake_path(GET source STEM name)
  hapair_program(${name} SOURCES ${source} LINKS hapair_ports)
  target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/include)
  set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS "-std=c11" SKIP_PRECOMPILE_HEADERS ON)
  if(HAPAIR_SANITIZER)
    # The library's sanitizer is in the program that loads it.
    set_target_properties(${name} PROPERTIES LINKER_LANGUAGE CXX)
  endif()
endforeach()
