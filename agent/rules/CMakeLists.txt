hapair_library(hapair_agent_rules UNITY
  SOURCES change_rules.cc config_rules.cc disk_name_rules.cc unmapped_paths.cc disk_record.cc fence_option_rules.cc
          trust_rules.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_config hapair_agent_type_setup)
