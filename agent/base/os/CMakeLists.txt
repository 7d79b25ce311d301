hapair_library(hapair_agent_os
  SOURCES action_ledger.cc capture.cc event_source.cc file_trust.cc folders.cc local_state.cc named_network.cc printable.cc
          process.cc process_table.cc run_to_end.cc secrets.cc spawn.cc
  PUBLIC_LINKS PkgConfig::SYSTEMD Threads::Threads hapair_ccm_base hapair_heartbeat)
