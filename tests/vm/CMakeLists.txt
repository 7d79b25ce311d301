# Programs that run inside the machines of the lab; tests/vm/run puts them there.
hapair_program(verbs_partner SOURCES verbs/verbs_partner.cc ../unit/ccm/fabric/page_server.cc
  LINKS hapair_ccm_fabric_verbs)
hapair_program(verbs_contract_test HEADERS gtest SOURCES verbs/verbs_contract_test.cc verbs/verbs_device_test.cc verbs/hostile_test.cc
  verbs/raw_peer.cc ../unit/ccm/fabric/fabric_contract.cc
  LINKS hapair_ccm_fabric_verbs GTest::gtest GTest::gtest_main)
hapair_program(verbs_port_partner SOURCES verbs/verbs_port_partner.cc LINKS hapair_ccm_fabric_verbs)
hapair_program(verbs_port_contract_test HEADERS gtest
  SOURCES verbs/verbs_port_contract_test.cc verbs/remote_ports.cc ../unit/ccm/fabric/port_fabric_contract.cc
  LINKS hapair_ccm_fabric_verbs GTest::gtest GTest::gtest_main)
hapair_program(verbs_read SOURCES verbs/verbs_read.cc LINKS hapair_ccm_fabric_verbs)
hapair_program(watchdog_client SOURCES watchdog/watchdog_client.cc LINKS hapair_ccm_client)
hapair_program(record_keeper SOURCES scsi/record_keeper.cc LINKS hapair_ccm_base)
add_library(adapter_shim MODULE verbs/adapter_shim.cc)
set_target_properties(adapter_shim PROPERTIES PREFIX "" SUFFIX "")
target_link_libraries(adapter_shim PRIVATE hapair_options ibverbs ${CMAKE_DL_LIBS})
