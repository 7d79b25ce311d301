hapair_library(hapair_ccm_server
  SOURCES client_registry.cc port_broker.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_link hapair_ccm_ports hapair_ccm_session hapair_ccm_wire)
target_compile_definitions(hapair_ccm_server PRIVATE HAPAIR_VERSION="${PROJECT_VERSION}")
