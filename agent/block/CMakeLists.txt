hapair_library(hapair_agent_block UNITY
  SOURCES backing_disks.cc chap_file.cc configfs.cc lio_target.cc nvme_target.cc target_settings.cc
  LINKS fmt::fmt hapair_agent_os Threads::Threads
  PUBLIC_LINKS hapair_agent_files hapair_ccm_base)

hapair_program(hapair-block SOURCES main.cc LINKS hapair_agent_block)
