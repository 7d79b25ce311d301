#include "agent/base/os/run_to_end.h"

#include <systemd/sd-event.h>
#include <unistd.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "ccm/base/check.h"
#include "ccm/base/time.h"

namespace hapair::agent {

ProcessResult run_to_end(ProcessSpec spec) {
  sd_event* made = nullptr;
  HAPAIR_CHECK(::sd_event_new(&made) >= 0, "an event loop is memory and a few descriptors");
  const std::unique_ptr<sd_event, decltype(&::sd_event_unref)> loop(made, &::sd_event_unref);
  const SystemClock clock;
  std::optional<ProcessResult> result;
  {
    SystemProcessRunner runner(loop.get(), clock);
    const auto running = runner.run(std::move(spec), [&result](ProcessResult ended) { result = std::move(ended); });
    while (!result) ::sd_event_run(loop.get(), UINT64_MAX);
  }
  return std::move(*result);
}

const std::vector<std::string>& usual_environment() {
  static const std::vector<std::string> kEnvironment{
      "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"};
  return kEnvironment;
}

std::string program_named(const std::string& name) {
  for (const char* folder : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"}) {
    const std::string program = folder + name;
    if (::access(program.c_str(), X_OK) == 0) return program;
  }
  return {};
}

}  // namespace hapair::agent
