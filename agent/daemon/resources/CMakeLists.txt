hapair_library(hapair_agent_resources UNITY
  SOURCES agent_advice.cc agent_parameters.cc hung_services.cc interrupted_starts.cc io_check.cc node_activity.cc resource_call.cc resources.cc systemd_unit.cc unit_order.cc
          vetoes.cc
  LINKS PkgConfig::PUGIXML hapair_ccm_config
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_config hapair_agent_core hapair_agent_os hapair_ccm_base)
