hapair_test(test_agent_reservation UNITY
  SOURCES held_record_test.cc ended_logins_test.cc key_test.cc missing_disks_test.cc nvme_reservation_test.cc orders_test.cc persistent_reserve_test.cc
          pool_reservations_test.cc preemption_test_test.cc scsi_disk_test.cc storage_key_test.cc taking_test.cc
  LINKS hapair_agent_reservation)
