# The helper programs of the file servers and of the block targets.
hapair_library(hapair_agent_files UNITY
  SOURCES files/client_host.cc files/name_relay.cc files/saved_answers.cc files/settings.cc
          nfs/export_table.cc nfs/nfs_exports.cc nfs/nfs_options.cc smb/samba_config.cc smb/smb_settings.cc
  LINKS fmt::fmt hapair_ccm_config resolv Threads::Threads
  PUBLIC_LINKS hapair_ccm_base)
hapair_program(hapair-files IN agent/files SOURCES files/program/main.cc LINKS hapair_agent_files)

hapair_library(hapair_agent_block UNITY
  SOURCES block/backing_disks.cc block/configfs.cc block/target_settings.cc iscsi/chap_file.cc iscsi/lio_target.cc
          nvme/nvme_target.cc
  LINKS fmt::fmt hapair_agent_os Threads::Threads
  PUBLIC_LINKS hapair_agent_files hapair_ccm_base)
hapair_program(hapair-block IN agent/block SOURCES block/program/main.cc LINKS hapair_agent_block)
