hapair_test(ccm_config_test UNITY SOURCES document_test.cc json_tokens_test.cc pair_config_test.cc LINKS hapair_ccm_config LABELS unit)
