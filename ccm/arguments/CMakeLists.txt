hapair_library(hapair_arguments FRONT_END SOURCES arguments.cc LINKS CLI11::CLI11)
