# hapair with real Pacemaker and Corosync: the short forms of the suites of tests/interop/run. They need root.
hapair_host_test(interop.metadata ra_test.py Metadata Parameters OtherRelease FenceMetadata)
hapair_host_test(interop.pacemaker pacemaker.py --case crash)
hapair_host_test(interop.ra ra_test.py KeptEpoch Busy OtherArbiter Tester Alerts OwnAlerts FenceAgent)
hapair_host_test(interop.ra.actions ra_test.py Actions)
hapair_host_test(interop.recipes recipes_test.py)
hapair_host_test(interop.fencing fencing.py --case asked --case wrong)
hapair_host_test(interop.migration migration.py)
hapair_host_test(interop.quorum quorum.py --short)
set_tests_properties(interop.ra interop.ra.actions interop.recipes interop.migration interop.fencing interop.quorum
  PROPERTIES LABELS long-host)
# The longest tests start first.
set_tests_properties(interop.ra interop.ra.actions interop.pacemaker PROPERTIES COST 100)
