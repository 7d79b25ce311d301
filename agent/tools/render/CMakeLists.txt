hapair_library(hapair_agent_render FRONT_END UNITY HEADERS protobuf json
  SOURCES answer.cc clients_text.cc decision_summary.cc fleet_text.cc forecast_text.cc fsm_text.cc health_text.cc
          heartbeat_text.cc json.cc merged_history.cc otherwise.cc rails_text.cc record_text.cc status_text.cc
          summary_text.cc text.cc top_text.cc watchdog_text.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_client hapair_agent_config hapair_agent_core hapair_ccm_base hapair_ccm_wire hapair_proto
               nlohmann_json::nlohmann_json)
# libstdc++ 12 sorts with what it marks as deprecated itself; clang tells it as ours.
target_compile_options(hapair_agent_render PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
