# The agent's hands: everything here may use descriptors, threads and clocks, and none of it decides.
hapair_library(hapair_agent_shell HEADERS protobuf
  SOURCES action_ledger.cc alert_agents.cc alert_book.cc capture.cc cluster_alert.cc cluster_teller.cc control_connection.cc control_rights.cc control_server.cc event_source.cc histogram.cc local_state.cc membership_look.cc ownership_disk.cc
          ownership_disks.cc pair_alerts.cc partner_fence.cc printable.cc process.cc process_table.cc record_log.cc record_tally.cc record_text.cc resource_call.cc resources.cc state_format.cc
          state_store.cc vetoes.cc
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_heartbeat hapair_ccm_wire hapair_proto PkgConfig::SYSTEMD Threads::Threads)
