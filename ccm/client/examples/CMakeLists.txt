# Worked examples of the client library. A mirror of a log is what an NVRAM mirror does with its ports.
hapair_program(mirror
  SOURCES main.cc receiver.cc record.cc sender.cc verify.cc
  LINKS hapair_ccm_base hapair_ccm_client hapair_arguments)
hapair_program(ping_pong SOURCES ping_pong.c LINKS hapair_ports)
set_source_files_properties(ping_pong.c PROPERTIES COMPILE_OPTIONS "-std=c11" SKIP_PRECOMPILE_HEADERS ON)
if(HAPAIR_SANITIZER)
  # The library's sanitizer is in the program that loads it.
  set_target_properties(ping_pong PROPERTIES LINKER_LANGUAGE CXX)
endif()
