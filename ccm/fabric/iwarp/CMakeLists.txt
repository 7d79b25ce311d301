pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET GLOBAL libcrypto>=3)
hapair_library(hapair_ccm_fabric_iwarp UNITY ALONE iwarp_port_fabric.cc OPTIMISED
  SOURCES connection.cc ddp.cc frame_seal.cc iwarp_fabric.cc iwarp_port_fabric.cc mpa.cc port_end.cc stream.cc tcp.cc
  LINKS PkgConfig::CRYPTO
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire hapair_ccm_fabric hapair_ccm_fabric_ip)
