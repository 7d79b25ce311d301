#include "agent/types/nvme/nvmet_check.h"

#include <sstream>

namespace hapair::agent {
namespace {

constexpr std::string_view kNvmetNamespace = "ocf:heartbeat:nvmet-namespace";
constexpr std::string_view kNvmetPort = "ocf:heartbeat:nvmet-port";

}  // namespace

ResourceType::KernelCheck nvmet_check(const ResourceConfig& resource, const std::string& configfs) {
  if (!resource.builtin_check || (resource.type != kNvmetNamespace && resource.type != kNvmetPort)) return std::nullopt;
  const auto given_or = [&resource](const char* name, const char* usual) {
    return resource.parameter(name).empty() ? usual : resource.parameter(name);
  };
  ProcessSpec call{.argv = {}, .environment = {"LC_ALL=C"}, .input = "", .timeout = resource.monitor_timeout};
  if (resource.type == kNvmetNamespace) {
    call.argv = {"/bin/grep", "-qx", "1",
                 configfs + "/subsystems/" + resource.parameter("nqn") + "/namespaces/" +
                     given_or("namespace_id", "1") + "/enable"};
    return {{call, "the kernel has not enabled the namespace; check that backing_path exists and is not in use"}};
  }
  call.argv = {"/bin/ls", "-d"};
  const std::string links = configfs + "/ports/" + given_or("port_id", "0") + "/subsystems/";
  std::istringstream names(resource.parameter("nqns"));
  for (std::string nqn; names >> nqn;) call.argv.push_back(links + nqn);
  return {{call,
           "the kernel does not listen on the port; the address must start first, and the transport's module must be "
           "installed"}};
}

}  // namespace hapair::agent
