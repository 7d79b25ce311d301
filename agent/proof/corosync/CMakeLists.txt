# The fleet, and the quorum that leases may rest on. What is their own is built and tested everywhere; what speaks to
# Corosync only where the libraries are.
if(COROSYNC_FOUND)
  set(to_corosync corosync_group.cc corosync_map.cc fleet.cc)
  set(libraries PkgConfig::COROSYNC)
else()
  message(STATUS "libcpg or libcmap is missing: `hapair fleet` is left out")
  set(to_corosync fleet_absent.cc)
  set(libraries)
endif()
if(COROSYNC_FOUND AND VOTEQUORUM_FOUND)
  list(APPEND to_corosync corosync_configuration.cc corosync_votes.cc quorum_watch.cc)
  list(APPEND libraries PkgConfig::VOTEQUORUM)
else()
  message(STATUS "libcpg, libcmap or libvotequorum is missing: arbiter \"corosync\" is left out")
  list(APPEND to_corosync quorum_watch_absent.cc)
endif()
hapair_library(hapair_agent_corosync UNITY ALONE corosync_configuration.cc corosync_group.cc corosync_map.cc corosync_votes.cc quorum_watch.cc
  SOURCES fleet_message.cc fleet_table.cc monitor_keys.cc quorum_arbiter.cc quorum_standing.cc ring_check.cc ${to_corosync}
  LINKS fmt::fmt ${libraries}
  PUBLIC_LINKS hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_client hapair_ccm_wire Threads::Threads)
