# Programs for the scripts of this folder.
hapair_program(copy SOURCES copy.cc LINKS hapair_ccm_base)
hapair_program(bare_beat SOURCES bare_beat.cc)
# It contains the C library, so that a test VM needs only this file.
hapair_program(port_times SOURCES port_times.cc ${PROJECT_SOURCE_DIR}/ccm/client/hapair_ports.cc LINKS hapair_ccm_direct)
pkg_check_modules(TLS REQUIRED IMPORTED_TARGET libssl libcrypto)
hapair_program(tls_times SOURCES tls_times.cc LINKS PkgConfig::TLS)
hapair_program(history_fill HEADERS protobuf SOURCES history_fill.cc LINKS hapair_agent_history)
