hapair_test(test_agent_types
  SOURCES access_change_test.cc served_storage_test.cc drbd/agreement_test.cc drbd/partner_disk_test.cc
          access_lists_test.cc address/service_links_test.cc block/backing_disks_test.cc
          block/target_settings_test.cc drbd/drbd_test.cc files/saved_answers_test.cc
          files/child_test.cc files/hang_watch_test.cc smb/caching_test.cc
          files/server_test.cc iscsi/registrations_test.cc nfs/client_records_test.cc nfs/exports_test.cc
          iscsi/stuck_logins_test.cc nvme/nvmet_check_test.cc smb/shares_test.cc write_caches_test.cc
  LINKS hapair_agent_address hapair_agent_block hapair_agent_drbd hapair_agent_file_actions)

hapair_test(test_zfs_cache SOURCES outside/zfs_cache_test.cc LINKS hapair_agent_type_setup)
target_compile_definitions(test_zfs_cache PRIVATE HAPAIR_ZFS_CACHES="${CMAKE_CURRENT_SOURCE_DIR}/outside")
hapair_test(test_jobs SOURCES job/job_test.cc LINKS hapair_agent_files)
