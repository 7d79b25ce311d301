hapair_library(hapair_agent_core OPTIMISED
  SOURCES engine.cc engine_cluster.cc engine_commands.cc engine_expiry.cc engine_fencing.cc engine_inhibitions.cc engine_lease.cc engine_notices.cc engine_poison.cc engine_policy.cc
          engine_pools.cc engine_quorum.cc engine_reboot.cc engine_report.cc engine_vetoes.cc lease.cc model.cc ownership_ballot.cc ownership_look.cc
          partner_blocks.cc partner_view.cc permit.cc pool_sequence.cc quorum_lease.cc transitions.cc
          fencing/fence_coordinator.cc fencing/power_poll.cc fencing/silence.cc fencing/tie_break.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_heartbeat)
