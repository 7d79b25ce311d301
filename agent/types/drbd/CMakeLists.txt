hapair_library(hapair_agent_drbd UNITY
  SOURCES drbd_events.cc drbd_resource.cc drbd_settings.cc drbd_state.cc handler_calls.cc link_upkeep.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_types hapair_agent_core hapair_agent_os hapair_ccm_base)
