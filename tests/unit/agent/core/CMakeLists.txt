hapair_test(agent_core_test UNITY
  ALONE permit_test.cc
  SOURCES transitions_test.cc ownership_ballot_test.cc ownership_exploration_test.cc ownership_world.cc
          pool_sequence_test.cc permit_test.cc lease_test.cc partner_blocks_test.cc partner_view_test.cc engine_cluster_test.cc engine_notices_test.cc engine_orders_test.cc engine_poison_test.cc engine_quorum_test.cc engine_test.cc fencing_test.cc
          storage_match_test.cc
  LINKS hapair_agent_core fmt::fmt)
# Here it is the run that takes long, not the compiler.
set_source_files_properties(ownership_exploration_test.cc ownership_world.cc PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)

hapair_test(agent_core_classes_test UNITY
  SOURCES devices/device_attempt_test.cc devices/device_state_test.cc fencing/fence_history_test.cc
          fencing/fence_rule_test.cc
          lease/quorum_source_test.cc node/inhibition_set_test.cc
          ownership/ownership_store_test.cc partner/partner_ownership_test.cc partner/partner_tracker_test.cc
          partner/publisher_test.cc partner/stored_proof_test.cc placement/placement_test.cc placement/planned_moves_test.cc
          pool/pool_failures_test.cc pool/pool_machine_test.cc
  LINKS hapair_agent_core)
