# The thinking of both nodes in a world that is simulated: scenarios (one ctest entry a file), a takeover that is
# interrupted at every step, and random schedules.
hapair_library(hapair_test_world UNITY OPTIMISED
  ALONE advice.cc combination.cc history.cc judge.cc schedule_repair.cc service_demand.cc
        schedule_notices.cc schedule_quorum.cc schedule_rails.cc schedule_rare.cc world_node.cc world_poison.cc
  SOURCES world.cc world_disk_beats.cc world_disks.cc world_fence.cc world_leap.cc world_mailbox.cc world_node.cc world_poison.cc world_quorum.cc world_rails.cc world_troubles.cc
          world_copies.cc replicated_disk.cc schedule_combined.cc combination.cc checker_old_mounts.cc checker_only_copy.cc checker_consent.cc checker_stays_off.cc
          world_signs.cc reserved_disks.cc schedule_signs.cc world_truth.cc configuration.cc fence_room.cc advice.cc schedule_room.cc checker_loops.cc checker_survivor.cc
          pacemaker_model.cc schedule.cc schedule_bad_writes.cc schedule_cluster.cc schedule_draw.cc schedule_notices.cc schedule_quorum.cc schedule_rails.cc
          schedule_disks.cc schedule_operations.cc schedule_rare.cc schedule_tolerance.cc schedule_troubles.cc
          physical_disks.cc world_identities.cc schedule_identities.cc checker_right_disk.cc
          judge.cc history.cc service_demand.cc schedule_repair.cc checker_returning_partner.cc
          checker_block_order.cc checker_one_owner.cc checker_epochs.cc checker_faults.cc checker_fences.cc checker_ports.cc
          checker_one_writer.cc checker_operations.cc checker_resource_order.cc checker_sessions.cc checker_tolerance.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_config hapair_test_sim hapair_agent_core hapair_heartbeat hapair_ccm_daemon hapair_ccm_handshake hapair_ccm_network
    hapair_ccm_session hapair_ccm_poison hapair_ccm_wire hapair_ccm_base)

# The configuration's reader refuses a pool whose agents it cannot find.
set(ocf_root ${CMAKE_CURRENT_BINARY_DIR}/ocf)
file(MAKE_DIRECTORY ${ocf_root}/resource.d)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/resource-agents ${ocf_root}/resource.d/hapair SYMBOLIC)
set_property(SOURCE combination.cc APPEND PROPERTY COMPILE_DEFINITIONS HAPAIR_OCF_ROOT="${ocf_root}")

hapair_library(hapair_test_script UNITY FRONT_END SOURCES script.cc script_operations.cc
  LINKS fmt::fmt PUBLIC_LINKS hapair_test_world)
hapair_program(run_scenario FRONT_END SOURCES run_scenario.cc LINKS hapair_test_script fmt::fmt)
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.scenario)
foreach(scenario ${scenarios})
  get_filename_component(name ${scenario} NAME_WE)
  add_test(NAME scenario.${name} COMMAND run_scenario ${scenario})
  set_tests_properties(scenario.${name} PROPERTIES LABELS scenario)
endforeach()

hapair_test(random_schedules_test OPTIMISED SOURCES random_schedules_test.cc LINKS hapair_test_world fmt::fmt LABELS scenario)
hapair_test(forecast_test OPTIMISED SOURCES forecast_test.cc LINKS hapair_test_world hapair_agent_config fmt::fmt
  LABELS scenario)
hapair_test(interrupted_takeover_test OPTIMISED SOURCES interrupted_takeover_test.cc LINKS hapair_test_world fmt::fmt
  LABELS scenario)
