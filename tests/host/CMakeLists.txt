# Tests with the real kernel, resource agents and iSCSI target. They need root and are skipped without it; tests/run says
# which and why.
hapair_test(demo_parts_test
  SOURCES demo_parts_test.cc
          ${PROJECT_SOURCE_DIR}/deploy/demo/client/block.cc
          ${PROJECT_SOURCE_DIR}/deploy/demo/client/ledger.cc
          ${PROJECT_SOURCE_DIR}/deploy/demo/watcher/overlap.cc
  LINKS hapair_ccm_base)
# Host tests run before the unit tests are built, so every program that they need is built here.
hapair_program(port_history SOURCES port_history.cc LINKS hapair_ports)
hapair_program(port_records SOURCES port_records.cc LINKS hapair_ports)
hapair_program(print_exports SOURCES print_exports.cc LINKS hapair_agent_files)

# The three cases of `tests/host/run split` that need no node to be ended, with short leases.
hapair_host_test(host.split split.py --short)
# The short form of tests/soak, with the same faults each time.
hapair_host_test(host.soak soak.py --time 45s --seed 1)
foreach(group Drills EveryFault)
  hapair_host_test(host.drills.${group} drills_test.py ${group})
endforeach()
foreach(group TheWatcher PowerOff TheSupervisor TheClient Cleanup)
  hapair_host_test(host.${group} host_test.py ${group})
endforeach()
foreach(group Tolerance Proof BadDevices)
  hapair_host_test(host.fencing.${group} fencing_test.py ${group})
endforeach()
hapair_host_test(host.ifupdown ../system/ifupdown_test.py)
hapair_host_test(host.power-off ../system/power_off_test.py)
hapair_host_test(host.hung-target ../system/hung_target_test.py)
hapair_host_test(host.local-accounts ../system/local_accounts_test.py)
hapair_host_test(host.wrong-disk ../system/wrong_disk_test.py)
hapair_host_test(host.wrong-bmc ../system/wrong_bmc_test.py)
hapair_host_test(host.acceptance ../system/acceptance_test.py)
hapair_host_test(host.pool-jobs ../system/pool_jobs_test.py)
hapair_host_test(host.fence-rules fence_rules_test.py Local)
foreach(group Agents Disks Nodes)
  hapair_host_test(host.recovery.${group} recovery_test.py ${group})
endforeach()
foreach(group Holders Reloads Names)
  hapair_host_test(host.disks.${group} disks_test.py ${group})
endforeach()
hapair_host_test(host.disks.local disks_test.py Records Checks NfsNamespace)
hapair_host_test(host.upgrade upgrade_test.py Restarts OtherVersions KeyRotation StoredData SecondStoredData
  ThirdStoredData FourthStoredData FifthStoredData StoredRecords SourceInstallation)
foreach(group TheManual Commands Reloads Health)
  hapair_host_test(host.operations.${group} operations_test.py ${group})
endforeach()
foreach(group TheServices AUnitAsResource AShutdown)
  hapair_host_test(host.systemd.${group} systemd_test.py ${group})
endforeach()
hapair_host_test(host.health health_test.py Output)
hapair_host_test(host.health.local health_test.py Holds Mailbox History)
hapair_host_test(host.health.slow health_test.py HungDisk Load)
hapair_host_test(host.truth.short truth_test.py Truth.test_DiskUnreadable Truth.test_PoolMaintenance)
hapair_host_test(host.truth truth_test.py)
set_tests_properties(host.truth host.health.slow PROPERTIES LABELS long-host TIMEOUT 3600)
hapair_host_test(host.apply.short apply_test.py Changes.test_a_pair_is_set_up_and_changed_from_either_node
  Replacement.test_a_survivor_with_a_file_of_its_own)
hapair_host_test(host.apply apply_test.py)
hapair_host_test(host.jobs jobs_test.py)
hapair_host_test(host.operators operators_test.py)
hapair_host_test(host.rules.commands rules_test.py Sequences Shares)
hapair_host_test(host.rules.running rules_test.py RunningPair Edits)
hapair_host_test(host.rules.long rules_test.py ManySequences)
hapair_host_test(host.shared-disks shared_disks_test.py Names Disks Mailboxes RunningPair)
hapair_host_test(host.storage-record storage_record_test.py)
hapair_host_test(host.outside.node outside_test.py Mounts Units Exports Shares SavedTargets OfferedDisks)
hapair_host_test(host.outside.pair outside_test.py RunningPair)
hapair_host_test(host.granted.nfs granted_test.py Nfs)
hapair_host_test(host.granted.smb granted_test.py Smb ShortestSmbCommands)
hapair_host_test(host.granted.shortest granted_test.py ShortestCommands)
hapair_host_test(host.smb.shares smb_shares_test.py)
set_tests_properties(host.apply host.jobs host.operators host.rules.running host.rules.long host.granted.smb host.smb.shares
  PROPERTIES LABELS long-host TIMEOUT 3600)
hapair_host_test(host.smb smb_test.py Recipe)
hapair_host_test(host.smb.access smb_access_test.py)
hapair_host_test(host.lost-writes lost_writes_test.py)
hapair_host_test(host.filesystem filesystem_test.py)
hapair_host_test(host.holders holders_test.py)
hapair_host_test(host.disk-paths disk_paths_test.py)
hapair_host_test(host.own-address own_address_test.py)
hapair_host_test(host.access access_test.py)
hapair_host_test(host.address address_test.py)
hapair_host_test(host.routing routing_test.py)
hapair_host_test(host.iwarp iwarp_test.py)
hapair_host_test(host.iwarp.strangers iwarp_strangers_test.py)
hapair_host_test(host.networks networks_test.py)
hapair_host_test(host.container container_test.py)
hapair_host_test(host.ports ports_test.py)
hapair_host_test(host.c-library c_library_test.py)
hapair_host_test(host.port-faults port_faults_test.py)
hapair_host_test(host.port-protection port_protection_test.py Protection)
hapair_host_test(host.consumers consumers_test.py)
hapair_host_test(host.endurance endurance_test.py)

# The command line: what it says of itself, which starts no node, and what it answers about two real ones.
hapair_host_test(host.command-words command_words_test.py)
hapair_host_test(host.answers answers_test.py)

# Of tests/host/run and tests/interop/run; starts no node.
add_test(NAME host.command-lines
  COMMAND /usr/bin/python3 -B -E -s ${CMAKE_CURRENT_SOURCE_DIR}/command_line_test.py)
set_tests_properties(host.command-lines PROPERTIES LABELS host TIMEOUT 120)

# These check what happens when the kernel reuses loop devices and namespace numbers, which no other test may take meanwhile.
set_tests_properties(host.TheWatcher host.PowerOff PROPERTIES RUN_SERIAL ON)
# A node must stop its pool within the shipped 10 s here. Other tests' load can make it miss that, and it is then reset.
set_tests_properties(host.split PROPERTIES RUN_SERIAL ON)

set_tests_properties(host.drills.EveryFault PROPERTIES LABELS long-host)
# These test the tools of the demo and of the other tests, and not the product.
set_tests_properties(host.TheWatcher host.PowerOff host.TheClient host.Cleanup host.command-lines
  PROPERTIES LABELS long-host)
set_tests_properties(host.access host.endurance host.hung-target PROPERTIES LABELS long-host TIMEOUT 1200)
# CI has five minutes for host tests. These do not fit, and run in the stage host-features of the release tier.
set_tests_properties(host.acceptance host.command-words host.consumers host.container host.disks.Holders
  host.disks.Names host.disks.Reloads host.drills.Drills host.fencing.BadDevices host.fencing.Tolerance
  host.granted.shortest host.health host.health.local host.local-accounts host.networks host.operations.Commands
  host.operations.TheManual host.outside.node host.outside.pair host.own-address host.pool-jobs host.ports
  host.recovery.Agents host.rules.commands host.shared-disks host.smb host.systemd.AUnitAsResource host.truth.short
  host.wrong-bmc PROPERTIES LABELS host-features)
# The longest tests start first.
set_tests_properties(host.split host.truth.short host.rules.commands host.wrong-bmc host.acceptance PROPERTIES COST 120)
set_tests_properties(host.drills.Drills host.disks.Holders host.networks host.upgrade host.soak
  host.operations.TheManual host.health.local host.apply.short host.smb PROPERTIES COST 50)
