hapair_library(hapair_agent_core OPTIMISED
  SOURCES arbiter/lease.cc arbiter/ownership_ballot.cc arbiter/quorum_lease.cc
          commands/cluster_commands.cc commands/command_router.cc commands/confirm_down_command.cc
          commands/directive_commands.cc commands/giveback_command.cc commands/inhibition_commands.cc
          commands/resource_commands.cc commands/takeover_command.cc devices/device_attempt.cc devices/device_plan.cc
          devices/device_state.cc devices/device_trust.cc devices/fence_rounds.cc devices/fence_steps.cc
          devices/power_restore.cc engine.cc fencing/fence_coordinator.cc fencing/fence_history.cc
          fencing/fence_limit.cc fencing/fence_rule.cc fencing/power_poll.cc fencing/reset_limit.cc
          fencing/tie_break.cc flow/claim_driver.cc
          flow/fence_driver.cc flow/lease_driver.cc flow/proof_keeper.cc
          flow/partner_follower.cc flow/poison_handler.cc flow/pool_changer.cc flow/pool_driver.cc
          flow/pool_overlap.cc flow/reconciler.cc flow/record_driver.cc flow/shutdown.cc flow/standby_probe.cc
          flow/startup.cc flow/stop_recovery.cc flow/storage_watch.cc lease/lease_basis.cc
          lease/lease_agreement.cc lease/node_lease.cc lease/node_slot.cc
          lease/mailbox_source.cc lease/quorum_source.cc lease/witness_ballots.cc
          messages/cluster_messages.cc
          messages/command_messages.cc messages/copy_messages.cc messages/directive_messages.cc messages/fence_messages.cc
          messages/inhibition_messages.cc messages/lease_messages.cc messages/message.cc messages/move_messages.cc
          messages/node_messages.cc messages/outbox.cc messages/partner_messages.cc messages/pool_messages.cc
          messages/proof_text.cc messages/recovery_messages.cc model/model.cc model/partner_view.cc model/pool_change.cc
          model/transitions.cc node/directive_set.cc node/inhibition_set.cc
          ownership/ownership_store.cc
          ownership/permit.cc ownership/record_merge.cc partner/copies.cc partner/copy_leases.cc
          partner/disk_contact.cc partner/last_contact.cc partner/stored_proof.cc partner/partner_blocks.cc
          partner/partner_ownership.cc partner/partner_status.cc partner/partner_tracker.cc partner/pending_power_off.cc partner/publisher.cc
          partner/running_evidence.cc partner/shutdown_watch.cc partner/silence.cc placement/client_network.cc
          placement/cluster_notifier.cc placement/pacemaker_placement.cc placement/pair_placement.cc
          placement/move_readiness.cc placement/planned_moves.cc pool/pool_failures.cc pool/pool_machine.cc pool/pool_sequence.cc
          replication/copy_outdater.cc replication/write_holds.cc
          status/advisor.cc status/copy_advisor.cc status/fence_advisor.cc
          status/node_status.cc status/trouble_advisor.cc status/verdict_explainer.cc view/disk_signs.cc
          view/engine_state.cc view/fence_rules.cc view/invariants.cc view/life_evidence.cc
          commands/accept_storage_command.cc flow/start_gate.cc flow/storage_keeper.cc messages/storage_messages.cc
          model/storage_identity.cc model/storage_match.cc ownership/storage_proof.cc partner/storage_records.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_heartbeat)
hapair_batch_by_folder(hapair_agent_core)
