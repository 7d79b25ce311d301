hapair_library(hapair_agent_files UNITY
  SOURCES client_host.cc export_table.cc name_relay.cc nfs_exports.cc nfs_options.cc samba_config.cc saved_answers.cc
          settings.cc smb_settings.cc
  LINKS fmt::fmt hapair_ccm_config resolv Threads::Threads
  PUBLIC_LINKS hapair_ccm_base)

hapair_program(hapair-files SOURCES main.cc LINKS hapair_agent_files)
