hapair_library(hapair_agent_fencing UNITY
  SOURCES bmc_check.cc contract.cc device_tests.cc fence_call.cc fence_device.cc fence_monitor.cc fencer.cc partner_fence.cc
          power_on_record.cc boot_record.cc trust_store.cc
  LINKS PkgConfig::PUGIXML fmt::fmt hapair_ccm_config
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_agent_state
               hapair_ccm_base hapair_ccm_wire hapair_proto)
