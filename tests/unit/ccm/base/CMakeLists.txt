hapair_test(base_test SOURCES crc32c_test.cc disk_process_test.cc uncached_copy_test.cc LINKS hapair_ccm_base LABELS unit)
