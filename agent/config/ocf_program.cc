#include "agent/config/ocf_program.h"

#include <unistd.h>

#include <filesystem>

namespace hapair::agent {

std::string ocf_program(const std::string& ocf_root, const ResourceConfig& resource) {
  const std::string name = "/resource.d/" + resource.provider + "/" + resource.agent;
  std::string usual = ocf_root + name;
  if (resource.provider != "hapair" || ::access(usual.c_str(), F_OK) == 0) return usual;
  std::error_code error;
  const auto prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  std::string own = (prefix / "lib/ocf").string() + name;
  return ::access(own.c_str(), F_OK) == 0 ? own : usual;
}

}  // namespace hapair::agent
