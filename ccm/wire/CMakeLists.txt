# Linked in whole: ccmd is locked in memory and copied into an initramfs, where a shared library is one more file to miss.
find_library(SODIUM_ARCHIVE libsodium.a REQUIRED)
hapair_library(hapair_ccm_wire OPTIMISED
  SOURCES beat_datagram.cc connect_data.cc container_watchdog.cc key_file.cc mac.cc mailbox_disk.cc mailbox_page.cc names.cc notice.cc observation_ring.cc
          memory_label.cc ownership_slot.cc page_news.cc poison.cc
          port_channel.cc session_block.cc status_page.cc watchdog_layout.cc
  LINKS ${SODIUM_ARCHIVE}
  PUBLIC_LINKS hapair_ccm_base)
