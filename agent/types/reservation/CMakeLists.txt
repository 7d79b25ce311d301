# SCSI-3 persistent reservations, in a program of their own: a disk that hangs keeps that waiting, and nobody else.
hapair_library(hapair_agent_reservation UNITY
  ALONE nvme_disk.cc scsi_command.cc taking.cc
  SOURCES disk_refresh.cc ended_logins.cc harmless_write.cc held_record.cc key.cc life_signs.cc multipath_pause.cc new_disk_watch.cc
          new_path.cc nvme_disk.cc nvme_reservation.cc orders.cc path_record.cc persistent_reserve.cc pool_reservations.cc preemption_test.cc
          returning_paths.cc scsi_command.cc
          scsi_disk.cc storage_key.cc taking.cc
  LINKS PkgConfig::SODIUM hapair_agent_os hapair_agent_types hapair_ccm_config
  PUBLIC_LINKS hapair_agent_storage hapair_ccm_base hapair_ccm_wire Threads::Threads)

hapair_program(hapair-reserve IN agent/reservation SOURCES main.cc LINKS hapair_ccm_version hapair_agent_reservation hapair_ccm_config hapair_arguments)
