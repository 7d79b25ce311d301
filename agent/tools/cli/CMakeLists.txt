hapair_library(hapair_agent_cli FRONT_END UNITY HEADERS protobuf json
  ALONE apply/witness_host.cc
  SOURCES apply/apply_commands.cc apply/apply_order.cc apply/apply_report.cc apply/config_text.cc apply/initramfs.cc
          apply/join_command.cc apply/missing_files.cc apply/node_files.cc apply/node_inspection.cc apply/node_messages.cc apply/node_steps.cc
          apply/pair_apply.cc apply/pair_file.cc apply/pair_lock.cc apply/pair_node.cc apply/partner_shell.cc apply/pool_edit_commands.cc
          apply/daemon_control.cc apply/settling.cc apply/backup_commands.cc apply/backup_file.cc apply/grow_command.cc
          apply/node_growth.cc apply/backup_collection.cc apply/node_restore.cc apply/restore_command.cc apply/shared_disks.cc
          apply/disk_evidence.cc apply/shared_mailboxes.cc mailbox/mailbox_mark.cc setup/lasting_names.cc
          apply/dashboard_commands.cc apply/dashboard_edit.cc commands/availability_command.cc
          apply/backup_job_commands.cc apply/job_commands.cc apply/job_entries.cc
          apply/share_commands.cc apply/share_edit.cc commands/pair_commands.cc
          commands/clients_command.cc commands/commands.cc commands/decision_watch.cc commands/definitions_acting.cc
          commands/definitions_cluster.cc commands/definitions_looking.cc commands/definitions_others.cc
          commands/drbd_commands.cc commands/drill_commands.cc commands/fence_accept_command.cc commands/fence_test_command.cc commands/watchdog_commands.cc commands/goals.cc commands/health_command.cc
          commands/history_commands.cc commands/hold_options.cc commands/pool_views.cc
          commands/init_command.cc commands/metrics_command.cc commands/outcome.cc
          commands/pool_commands.cc commands/pool_tools.cc commands/prepare_command.cc commands/progress_watch.cc
          commands/reload_command.cc commands/resource_command.cc
          commands/restart_command.cc commands/screen.cc commands/top_command.cc keys/key_commands.cc
          keys/local_keys.cc keys/rotation_step.cc mailbox/mailbox_commands.cc mailbox/mailbox_disk.cc
          mailbox/mailbox_pools.cc mailbox/mailbox_observation.cc pacemaker/alert_command.cc pacemaker/cluster_commands.cc
          pacemaker/fence_commands.cc parser/command_line.cc parser/completion.cc parser/manual.cc parser/schema.cc
          rails/rail_report.cc rails/rails_test_command.cc setup/early_boot_survey.cc
          report/redaction.cc report/report_command.cc setup/check_command.cc setup/fence_check.cc
          setup/node_survey.cc setup/pair_check.cc setup/pair_plan.cc setup/quorum_check.cc setup/reservation_check.cc
          setup/pool_plan.cc setup/resource_check.cc
          setup/protection_plan.cc setup/readiness_check.cc setup/storage_check.cc setup/network_managers.cc
          setup/option_list.cc setup/pair_questions.cc setup/value_check.cc
          apply/witness_commands.cc witness/witness_disk.cc apply/witness_edit.cc apply/witness_host.cc witness/witness_login.cc
  LINKS hapair_ccm_version Threads::Threads fmt::fmt hapair_agent_alerts hapair_agent_drills hapair_agent_fencing hapair_agent_metrics
        hapair_agent_drbd hapair_agent_health hapair_agent_history_views hapair_agent_readiness hapair_agent_reservation PkgConfig::SODIUM
        hapair_agent_os hapair_agent_resources hapair_agent_state hapair_agent_storage hapair_ccm_client hapair_ccm_config hapair_ccm_watchdog
  PUBLIC_LINKS hapair_agent_client hapair_agent_config hapair_agent_reachability hapair_agent_render hapair_agent_rules hapair_agent_type_setup hapair_arguments hapair_ccm_base
               hapair_ccm_wire hapair_proto nlohmann_json::nlohmann_json)
set_source_files_properties(apply/witness_host.cc PROPERTIES
  COMPILE_DEFINITIONS "HAPAIR_WITNESS_SCRIPT=\"${CMAKE_CURRENT_SOURCE_DIR}/witness/witness_target.py\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/witness/witness_target.py SKIP_PRECOMPILE_HEADERS ON)

hapair_program(hapair IN agent/cli FRONT_END HEADERS protobuf json SOURCES main.cc LINKS hapair_agent_cli)
# libstdc++ 12 sorts with what it marks as deprecated itself; clang tells it as ours.
target_compile_options(hapair_agent_cli PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)

# Completion, manual and the schemas of --json are made of the program's own words, whenever it is built.
set(words ${PROJECT_BINARY_DIR}/agent/cli/words)
file(GLOB schemas CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/deploy/schema/*.schema.json)
set_target_properties(hapair PROPERTIES LINK_DEPENDS "${schemas}")
add_custom_command(TARGET hapair POST_BUILD
  COMMAND protobuf::protoc --include_source_info --include_imports --descriptor_set_out=${CMAKE_CURRENT_BINARY_DIR}/control.described
          -I ${PROJECT_SOURCE_DIR}/proto history.proto rails.proto
  COMMAND hapair generate ${words} ${CMAKE_CURRENT_BINARY_DIR}/control.described
  COMMAND ${CMAKE_COMMAND} -E copy ${schemas} ${words}/schema
  VERBATIM)
