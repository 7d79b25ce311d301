# What hapaird knows about the types. The file with the registry is compiled alone, so that a test can extend it.
hapair_library(hapair_agent_types UNITY
  ALONE resource_type.cc
  SOURCES access_change.cc needs.cc pool_usages.cc rehearsal.cc resource_type.cc served_storage.cc type_name.cc
          block/block_rehearsal.cc lvm/lvm_rehearsal.cc lvm/lvm_settings.cc
          address/address_type.cc drbd/drbd_config.cc files/file_server.cc filesystem/filesystem_type.cc iscsi/iscsi_type.cc
          job/job_type.cc lvm/lvm_type.cc nfs/nfs_type.cc nvme/nvme_type.cc nvme/nvmet_check.cc other/other_type.cc
          reservation/reservation_type.cc smb/smb_type.cc storage_sources.cc zfs/zfs_type.cc
  PUBLIC_LINKS fmt::fmt hapair_agent_block hapair_agent_core hapair_agent_files hapair_agent_os hapair_agent_storage hapair_ccm_config)

# The checks, and what only hapair needs.
hapair_library(hapair_agent_type_setup FRONT_END UNITY
  ALONE setup/type_setup.cc
  SOURCES setup/growth.cc setup/new_storage.cc setup/plan_text.cc setup/preparation.cc setup/recipe.cc setup/share_list.cc
          setup/type_setup.cc block/export_preparation.cc filesystem/filesystem_growth.cc lvm/lvm_growth.cc
          address/address_setup.cc block/block_setup.cc drbd/drbd_setup.cc files/file_server_setup.cc
          filesystem/filesystem_setup.cc iscsi/iscsi_setup.cc job/job_recipe.cc job/job_setup.cc
          lvm/lvm_setup.cc nfs/nfs_setup.cc nvme/nvme_setup.cc
          other/other_setup.cc reservation/reservation_setup.cc smb/smb_setup.cc zfs/zfs_setup.cc
          setup/client_guide.cc iscsi/iscsi_clients.cc nfs/nfs_clients.cc smb/smb_clients.cc smb/nested_shares.cc
          outside/config_lines.cc outside/crypttab_scan.cc outside/mount_scan.cc outside/nfs_scan.cc outside/node_scan.cc
          outside/outside_uses.cc outside/samba_scan.cc outside/samba_shares.cc outside/target_scan.cc
          outside/unit_scan.cc outside/zfs_cache.cc
          outside/zfs_scan.cc
  LINKS PkgConfig::SODIUM hapair_agent_superblock nlohmann_json::nlohmann_json
  PUBLIC_LINKS hapair_agent_address hapair_agent_drbd hapair_agent_types)

# The helper programs of the file servers and of the block targets.
hapair_library(hapair_agent_files UNITY
  SOURCES files/child.cc files/client_host.cc files/name_relay.cc files/saved_answers.cc files/settings.cc
          nfs/export_ids.cc nfs/export_table.cc nfs/nfs_exports.cc nfs/nfs_options.cc nfs/nfs_versions.cc
          nfs/nested_exports.cc nfs/unchecked_folders.cc
          smb/included_shares.cc smb/samba_config.cc smb/samba_rules.cc smb/share_folders.cc smb/smb_include.cc smb/smb_settings.cc
          smb/include_rules.cc smb/samba_access.cc smb/samba_sections.cc files/dataset_sync.cc
          job/job_record.cc job/job_timer.cc
  LINKS fmt::fmt hapair_agent_mounts hapair_ccm_config resolv Threads::Threads
  PUBLIC_LINKS hapair_agent_os hapair_ccm_base)
pkg_check_modules(MOUNT REQUIRED IMPORTED_TARGET mount)
hapair_library(hapair_agent_file_actions UNITY
  ALONE files/state_folder.cc filesystem/mount_action.cc filesystem/mount_checks.cc filesystem/mount_point.cc
  SOURCES files/changes.cc files/hang_watch.cc files/local_request.cc files/mount_watch.cc files/server_agent.cc files/server_mounts.cc
          files/server_names.cc files/server_namespaces.cc files/server_processes.cc files/state_folder.cc
          filesystem/mount_action.cc filesystem/mount_copies.cc filesystem/mount_point.cc filesystem/mount_users.cc
          filesystem/loop_images.cc filesystem/mount_checks.cc filesystem/mount_tree.cc filesystem/other_namespaces.cc
          nfs/client_records.cc nfs/grace_period.cc nfs/live_exports.cc nfs/lock_holders.cc nfs/nfs_server.cc
          smb/live_shares.cc smb/pool_accounts.cc smb/smb_server.cc smb/smb_users.cc
          job/job_agent.cc zfs/dataset_copies.cc zfs/pool_holders.cc
  LINKS PkgConfig::MOUNT PkgConfig::SQLITE fmt::fmt
  PUBLIC_LINKS hapair_agent_files hapair_agent_mounts hapair_agent_superblock)
hapair_program(hapair-files IN agent/files SOURCES files/program/main.cc LINKS hapair_agent_file_actions)

hapair_library(hapair_agent_block UNITY
  SOURCES block/backing_disks.cc block/configfs.cc block/target_settings.cc iscsi/chap_file.cc iscsi/lio_target.cc
          block/client_volumes.cc iscsi/copy_keeper.cc iscsi/registrations.cc iscsi/reservation_folder.cc
          iscsi/stuck_logins.cc nvme/nvme_target.cc
  LINKS fmt::fmt hapair_agent_os Threads::Threads
  PUBLIC_LINKS hapair_agent_files hapair_agent_mounts hapair_ccm_base)
hapair_program(hapair-block IN agent/block SOURCES block/program/main.cc LINKS hapair_agent_block)
# Each monitor starts one of them, so they load only the libraries that they call.
target_link_options(hapair-files PRIVATE -Wl,--as-needed)
target_link_options(hapair-block PRIVATE -Wl,--as-needed)
