hapair_library(hapair_agent_drbd UNITY
  SOURCES drbd_events.cc drbd_resource.cc drbd_settings.cc drbd_state.cc handler_calls.cc link_upkeep.cc
  LINKS fmt::fmt
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_types hapair_agent_core hapair_agent_os hapair_ccm_base)
# resource-agents/drbd preloads it.
add_library(hapair-hide-secret MODULE preload/hide_secret.cc)
set_target_properties(hapair-hide-secret PROPERTIES PREFIX "" OUTPUT_NAME hide-secret)
target_link_libraries(hapair-hide-secret PRIVATE hapair_options)
target_link_options(hapair-hide-secret PRIVATE -Wl,--as-needed)
