set(of_corosync)
if(COROSYNC_FOUND AND VOTEQUORUM_FOUND)
  list(APPEND of_corosync quorum_watch_test.cc)
endif()
hapair_test(test_agent_corosync UNITY
  SOURCES fleet_message_test.cc fleet_table_test.cc quorum_standing_test.cc ring_look_test.cc ${of_corosync}
  LINKS hapair_agent_corosync)
