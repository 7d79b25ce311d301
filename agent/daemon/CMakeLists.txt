hapair_library(hapair_agent_daemon UNITY HEADERS protobuf
  SOURCES agent.cc agent_alert.cc agent_fence.cc agent_fleet.cc agent_reload.cc agent_status.cc beat_times.cc fence_service.cc mailbox_arbiter.cc partner_link.cc quorum_arbiter.cc
  LINKS fmt::fmt hapair_agent_reservation
  PUBLIC_LINKS hapair_agent_corosync hapair_agent_fencing hapair_agent_shell hapair_ccm_client hapair_heartbeat)
target_compile_definitions(hapair_agent_daemon PRIVATE HAPAIR_VERSION="${PROJECT_VERSION}")

hapair_program(hapaird HEADERS protobuf SOURCES hapaird.cc LINKS hapair_agent_daemon hapair_arguments nlohmann_json::nlohmann_json)
target_compile_definitions(hapaird PRIVATE HAPAIR_VERSION="${PROJECT_VERSION}")
