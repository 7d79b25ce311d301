hapair_library(hapair_agent_history_views UNITY HEADERS protobuf json
  SOURCES availability.cc availability_text.cc explanation.cc history_client.cc
  LINKS Threads::Threads fmt::fmt
  PUBLIC_LINKS hapair_agent_client hapair_agent_render hapair_ccm_base hapair_proto)
