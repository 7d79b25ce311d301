# cpp-httplib is only the client that asks other dashboards.
hapair_library(hapair_agent_dashboard FRONT_END UNITY HEADERS protobuf json
  SOURCES access.cc admission.cc dashboard.cc decisions.cc drill_list.cc fleet_pages.cc history_views.cc local_user.cc
          login.cc node_daemon.cc operations.cc page.cc web_server.cc
  LINKS PkgConfig::MICROHTTPD fmt::fmt hapair_ccm_version hapair_agent_metrics hapair_arguments nlohmann_json::nlohmann_json
  PUBLIC_LINKS PkgConfig::HTTPLIB PkgConfig::OPENSSL PkgConfig::SODIUM Threads::Threads hapair_agent_client
               hapair_agent_config hapair_agent_drills hapair_agent_history_views hapair_agent_render hapair_ccm_base
               hapair_proto)
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS page/*)
set_source_files_properties(page.cc PROPERTIES
  COMPILE_DEFINITIONS "HAPAIR_PAGE=\"${CMAKE_CURRENT_SOURCE_DIR}/page\";HAPAIR_DYGRAPHS=\"${HAPAIR_DYGRAPHS}\""
  OBJECT_DEPENDS "${page_files}")

hapair_program(hapair-dashboard IN agent/dashboard FRONT_END HEADERS protobuf json SOURCES main.cc LINKS PkgConfig::SYSTEMD hapair_ccm_version hapair_agent_dashboard hapair_arguments)
