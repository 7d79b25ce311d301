hapair_library(hapair_agent_fencing UNITY
  SOURCES contract.cc device_trust.cc fence_call.cc fence_device.cc fence_monitor.cc fencer.cc trust_store.cc
  LINKS fmt::fmt PkgConfig::PUGIXML
  PUBLIC_LINKS hapair_agent_shell)
