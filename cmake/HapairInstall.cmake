# What cmake --install puts where. Each component is one Debian package.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

# hapair_install_text(COMPONENT DESTINATION FILE...): files that name installed paths. The sources say /usr, and the
# prefix is put in when they are installed, so that cmake --install --prefix works.
function(hapair_install_text component destination)
  list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/)
  install(CODE "hapair_relocate(\"${destination}\" \"${ARGN}\")" COMPONENT ${component})
endfunction()
install(CODE "
  set(hapair_bindir \"${CMAKE_INSTALL_BINDIR}\")
  set(hapair_sbindir \"${CMAKE_INSTALL_SBINDIR}\")
  include(\"${CMAKE_CURRENT_LIST_DIR}/Relocate.cmake\")" ALL_COMPONENTS)

set(words ${PROJECT_BINARY_DIR}/agent/cli/words)
file(GLOB units CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} deploy/systemd/*)
list(FILTER units EXCLUDE REGEX "hapair-(dashboard|early).service")

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME hapair)
install(TARGETS ccmd hapaird hapair-block hapair-files hapair-reserve hapair-node-init RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})
install(TARGETS hapair-hide-secret LIBRARY DESTINATION lib/hapair)
install(TARGETS hapair RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
hapair_install_text(hapair lib/systemd/system ${units})
hapair_install_text(hapair lib/ocf/resource.d/hapair resource-agents/block-device resource-agents/nfs-server
  resource-agents/smb-server resource-agents/LVM-activate resource-agents/ZFS resource-agents/iscsi-target
  resource-agents/nvme-target resource-agents/nvme-port resource-agents/drbd resource-agents/filesystem
  resource-agents/systemd-timer)
hapair_install_text(hapair ${CMAKE_INSTALL_SBINDIR} resource-agents/hapair-scan deploy/jobs/hapair-restic
  deploy/jobs/hapair-sanoid deploy/jobs/hapair-syncoid)
install(PROGRAMS deploy/hapair-link DESTINATION lib/hapair COMPONENT source-only)
install(FILES deploy/sysusers/hapair.conf DESTINATION lib/sysusers.d)
hapair_install_text(hapair lib/udev/rules.d deploy/udev/90-hapair.rules)
install(FILES deploy/udev/hapair-weight.conf DESTINATION lib/systemd/system/systemd-udevd.service.d)
install(FILES deploy/journal/hapair.catalog DESTINATION lib/systemd/catalog)
install(DIRECTORY deploy/prometheus deploy/grafana DESTINATION share/hapair)
install(FILES deploy/config/hapair.schema.json DESTINATION share/hapair)
hapair_install_text(hapair ${CMAKE_INSTALL_DOCDIR} deploy/config/hapair.example.json deploy/config/hapair.minimal.json
  deploy/config/hapair.reserved-disks.json deploy/config/hapair.mailbox-disk.json deploy/config/hapair.drbd-witness.json)
install(FILES CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR} FILES_MATCHING PATTERN *.md PATTERN *.png)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME words)
install(FILES ${words}/hapair.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES deploy/man/hapaird.8 deploy/man/ccmd.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES ${words}/hapair.bash DESTINATION share/bash-completion/completions RENAME hapair)
install(FILES ${words}/_hapair DESTINATION share/zsh/vendor-completions)
install(DIRECTORY ${words}/schema DESTINATION share/hapair)

if(HAPAIR_DASHBOARD)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME hapair-dashboard)
  install(TARGETS hapair-dashboard RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})
  hapair_install_text(hapair-dashboard lib/systemd/system deploy/systemd/hapair-dashboard.service)
  install(FILES deploy/sysusers/hapair-dashboard.conf DESTINATION lib/sysusers.d)
endif()

hapair_install_text(hapair-initramfs lib/systemd/system deploy/systemd/hapair-early.service)
hapair_install_text(hapair-initramfs lib/hapair deploy/early-boot/hapair-early-boot deploy/early-boot/hapair-ifupdown)
foreach(folder conf-hooks.d hooks scripts/init-top)
  hapair_install_text(hapair-initramfs share/initramfs-tools/${folder} deploy/initramfs-tools/${folder}/hapair)
endforeach()
hapair_install_text(hapair-initramfs lib/dracut/modules.d/90hapair
  deploy/dracut/90hapair/hapair.sh deploy/dracut/90hapair/module-setup.sh)

hapair_install_text(hapair-pacemaker lib/ocf/resource.d/hapair resource-agents/storage-pair)
hapair_install_text(hapair-pacemaker ${CMAKE_INSTALL_SBINDIR} resource-agents/fence_hapair)
hapair_install_text(hapair-pacemaker share/pacemaker/alerts resource-agents/alert_hapair)
hapair_install_text(hapair-pacemaker ${CMAKE_INSTALL_DOCDIR} deploy/config/pacemaker-crm deploy/config/pacemaker-pcs)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libhapair-ports-dev)
target_include_directories(hapair_ports INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
set_target_properties(hapair_ports PROPERTIES EXPORT_NAME ports)
install(TARGETS hapair_ports EXPORT hapair LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
  COMPONENT libhapair-ports0 NAMELINK_COMPONENT libhapair-ports-dev)
install(FILES ccm/client/hapair_ports.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/hapair)
install(DIRECTORY ccm/client/examples/write-log DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/libhapair-ports-dev/examples)
install(FILES ccm/client/examples/ping_pong.c DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/libhapair-ports-dev/examples)
install(EXPORT hapair NAMESPACE hapair:: FILE hapair-config.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/hapair)
write_basic_package_version_file(hapair-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/hapair-config-version.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/hapair)
install(CODE "
  set(libdir \"${CMAKE_INSTALL_LIBDIR}\")
  set(includedir \"${CMAKE_INSTALL_INCLUDEDIR}\")
  set(version ${PROJECT_VERSION})
  hapair_relocate(\"${CMAKE_INSTALL_LIBDIR}/pkgconfig\" \"${PROJECT_SOURCE_DIR}/ccm/client/hapair-ports.pc\")")
