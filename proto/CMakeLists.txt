# Generated sources are compiled without hapair_options: their warnings are protoc's.
set(generated control.pb.cc control.pb.h history.pb.cc history.pb.h rails.pb.cc rails.pb.h)
list(TRANSFORM generated PREPEND ${CMAKE_CURRENT_BINARY_DIR}/)
add_custom_command(
  OUTPUT ${generated}
  COMMAND protobuf::protoc --cpp_out=${CMAKE_CURRENT_BINARY_DIR} -I ${CMAKE_CURRENT_SOURCE_DIR} control.proto
          history.proto rails.proto
  DEPENDS control.proto history.proto rails.proto
  VERBATIM)
add_library(hapair_proto_generated STATIC ${generated})
target_include_directories(hapair_proto_generated SYSTEM PUBLIC ${PROJECT_BINARY_DIR})
target_link_libraries(hapair_proto_generated PUBLIC protobuf::libprotobuf)

hapair_library(hapair_proto HEADERS protobuf
  SOURCES framing.cc
  PUBLIC_LINKS hapair_proto_generated)
