hapair_library(hapair_ccm_watchdog UNITY
  SOURCES configured_watchdog.cc container_watchdog.cc fed_until_record.cc feed.cc linux_watchdog.cc sysrq.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire)
