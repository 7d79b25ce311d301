# hapair-files and hapair-block need only these, and start faster without the rest.
hapair_library(hapair_agent_mounts UNITY
  SOURCES block_device.cc disk_layers.cc holder_kernel.cc holder_names.cc mount_table.cc thaw.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_os)

pkg_check_modules(BLKID REQUIRED IMPORTED_TARGET blkid)
hapair_library(hapair_agent_superblock SOURCES superblock.cc LINKS PkgConfig::BLKID hapair_ccm_base)

# The layers implement layer.h, and use the rest of this library.
set(layers layers.cc drbd/drbd_layer.cc lvm/lvm_layer.cc other/md_layer.cc other/md_output.cc zfs/zfs_layer.cc zfs/zfs_members.cc
           zfs/zfs_identity.cc zfs/zfs_label.cc zfs/zfs_output.cc)
list(TRANSFORM layers PREPEND ../types/)
hapair_library(hapair_agent_storage UNITY
  SOURCES disk_names.cc
          conflicts.cc holders.cc member_search.cc pool_disks.cc resolver.cc storage_checker.cc storage_survey.cc
          identification.cc tool_output.cc tool_reports.cc usage.cc write_caches.cc ${layers}
  LINKS Threads::Threads fmt::fmt hapair_agent_superblock
  PUBLIC_LINKS PkgConfig::SYSTEMD hapair_agent_core hapair_agent_mounts hapair_agent_os hapair_ccm_base)
