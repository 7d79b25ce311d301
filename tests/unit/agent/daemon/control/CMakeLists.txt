hapair_test(test_agent_control HEADERS protobuf json
  SOURCES control_server_test.cc
  LINKS Threads::Threads hapair_agent_control hapair_proto)
