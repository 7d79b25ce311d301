hapair_library(hapair_ccm_poison UNITY
  SOURCES giver.cc taker.cc
  PUBLIC_LINKS hapair_ccm_base hapair_ccm_wire)
