# Measured by hand or by the scripts of this folder; nothing here is a test.
hapair_program(iwarp_read SOURCES iwarp_read.cc LINKS hapair_ccm_fabric_iwarp)
hapair_program(iwarp_write SOURCES iwarp_write.cc LINKS hapair_ccm_fabric_iwarp)
hapair_program(shm_write SOURCES shm_write.cc LINKS hapair_ccm_fabric_shm)
hapair_program(copy SOURCES copy.cc LINKS hapair_ccm_base)
hapair_program(bare_beat SOURCES bare_beat.cc)
hapair_program(detector_arrivals SOURCES detector_arrivals.cc LINKS hapair_ccm_client hapair_ccm_wire)
hapair_program(detector_compare SOURCES detector_compare.cc LINKS hapair_heartbeat)
hapair_program(ballot_time SOURCES ballot_time.cc LINKS hapair_agent_mailbox)
# It contains the C library, so that a test VM needs only this file.
hapair_program(port_times SOURCES port_times.cc ${PROJECT_SOURCE_DIR}/ccm/client/hapair_ports.cc LINKS hapair_ccm_direct)
