hapair_library(hapair_agent_holds UNITY
  SOURCES hold_file.cc hold_notes.cc
  LINKS fmt::fmt
  PUBLIC_LINKS hapair_agent_core hapair_ccm_base)
