find_package(PkgConfig REQUIRED)
# Both are libibverbs's own: no library more in the initramfs.
pkg_check_modules(netlink REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
pkg_check_modules(seccomp REQUIRED IMPORTED_TARGET libseccomp)

hapair_library(hapair_ccm_boot UNITY
  SOURCES adoption.cc boot_plan.cc confinement.cc early_boot.cc interconnect.cc netlink_links.cc rail_setup.cc phase_record.cc
  LINKS PkgConfig::netlink PkgConfig::seccomp Threads::Threads nlohmann_json::nlohmann_json
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_config hapair_ccm_wire)
