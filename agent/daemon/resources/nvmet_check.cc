#include "agent/daemon/resources/nvmet_check.h"

#include <sstream>

namespace hapair::agent {
namespace {

constexpr std::string_view kNvmetNamespace = "ocf:heartbeat:nvmet-namespace";
constexpr std::string_view kNvmetPort = "ocf:heartbeat:nvmet-port";

}  // namespace

std::optional<ProcessSpec> nvmet_check_call(const ResourceConfig& resource, const std::string& configfs) {
  if (!resource.builtin_check || (resource.type != kNvmetNamespace && resource.type != kNvmetPort)) return std::nullopt;
  const auto given_or = [&resource](const char* name, const char* usual) {
    return resource.parameter(name).empty() ? usual : resource.parameter(name);
  };
  ProcessSpec call{.argv = {}, .environment = {"LC_ALL=C"}, .input = "", .timeout = resource.monitor_timeout};
  if (resource.type == kNvmetNamespace) {
    call.argv = {"/bin/grep", "-qx", "1",
                 configfs + "/subsystems/" + resource.parameter("nqn") + "/namespaces/" +
                     given_or("namespace_id", "1") + "/enable"};
    return call;
  }
  call.argv = {"/bin/ls", "-d"};
  const std::string links = configfs + "/ports/" + given_or("port_id", "0") + "/subsystems/";
  std::istringstream names(resource.parameter("nqns"));
  for (std::string nqn; names >> nqn;) call.argv.push_back(links + nqn);
  return call;
}

ActionResult after_nvmet_check(const ResourceConfig& resource, ActionResult done, const ProcessResult& check) {
  done.took += check.took;
  if (check.end != ProcessResult::End::exited || check.code == 0) return done;
  done.outcome = ActionOutcome::failed;
  done.reason = resource.type == kNvmetNamespace
                    ? "the kernel has not enabled the namespace; check that backing_path exists and is not in use"
                    : "the kernel does not listen on the port; the address must start first, and the transport's "
                      "module must be installed";
  return done;
}

}  // namespace hapair::agent
