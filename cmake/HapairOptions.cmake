# Compiler and linker options shared by every target.
option(HAPAIR_WERROR "Treat compiler warnings as errors" OFF)
option(HAPAIR_UNITY "Compile the targets that are marked UNITY in batches" ON)
option(HAPAIR_QUICK_FRONT_ENDS "Compile the CLI, dashboard and other front ends without optimization" OFF)

add_library(hapair_options INTERFACE)
target_include_directories(hapair_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(hapair_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wswitch-enum -Wformat=2
  $<$<BOOL:${HAPAIR_WERROR}>:-Werror>
  # Programs and libraries share precompiled headers, so both need the same code model.
  -fPIC
  $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor> $<$<COMPILE_LANGUAGE:CXX>:-Wold-style-cast>
  $<$<COMPILE_LANGUAGE:CXX>:-Woverloaded-virtual>
  # gcc 12 sees an overlap in every "literal" + string at -O3 (its bug 105651); -Wall brings this warning.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>
  # rdma-core spreads ibv_access_flags over two enums.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-enum-enum-conversion>
  # With its default threshold gcc spends a sixth of its time collecting garbage.
  $<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=800000>)

# Debian's hardening=+all, and bounds checks in the standard library.
option(HAPAIR_HARDEN "Use hardening flags" ON)
if(HAPAIR_HARDEN)
  include(CheckCXXCompilerFlag)
  include(CheckPIESupported)
  check_pie_supported()
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -Wformat -Werror=format-security)
  foreach(flag -fcf-protection -mbranch-protection=standard)
    string(MAKE_C_IDENTIFIER HAPAIR_HAS${flag} supported)
    check_cxx_compiler_flag(${flag} ${supported})
    if(${supported})
      add_compile_options(${flag})
    endif()
  endforeach()
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  if(NOT CMAKE_CXX_FLAGS MATCHES _FORTIFY_SOURCE)
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  endif()
  add_link_options(LINKER:-z,relro,-z,now)
endif()

# The dev preset links with mold. Other builds keep the toolchain's linker.
set(HAPAIR_LINKER "" CACHE STRING "Linker to use if it is installed, as for -fuse-ld")
if(HAPAIR_LINKER)
  find_program(HAPAIR_LINKER_PROGRAM ld.${HAPAIR_LINKER})
  if(HAPAIR_LINKER_PROGRAM)
    add_link_options(-fuse-ld=${HAPAIR_LINKER})
  endif()
endif()
