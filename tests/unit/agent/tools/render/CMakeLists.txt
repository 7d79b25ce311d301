hapair_test(test_agent_render UNITY HEADERS protobuf json
  SOURCES clients_text_test.cc decision_summary_test.cc fleet_text_test.cc fsm_text_test.cc otherwise_test.cc
          rails_text_test.cc record_text_test.cc status_text_test.cc summary_text_test.cc top_text_test.cc
  LINKS fmt::fmt hapair_agent_core hapair_agent_render hapair_ccm_wire)
