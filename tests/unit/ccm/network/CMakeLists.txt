hapair_test(network_test UNITY SOURCES beat_exchange_test.cc beat_socket_test.cc disk_carrier_test.cc LINKS hapair_ccm_network LABELS unit)
