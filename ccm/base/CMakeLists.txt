hapair_library(hapair_ccm_base OPTIMISED SOURCES check.cc crc32c.cc descriptor_packet.cc direct_io.cc disk_process.cc escape.cc fd.cc ids.cc lock_file.cc log_line.cc notify.cc port_eviction.cc receive_age.cc
          real_root.cc replace_file.cc shared_memory.cc time.cc unix_socket.cc)
