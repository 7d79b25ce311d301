#include "agent/base/os/run_to_end.h"

#include <systemd/sd-event.h>
#include <unistd.h>

#include <algorithm>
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

std::vector<std::string> inherited_environment() {
  std::vector<std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) environment.emplace_back(*entry);
  return environment;
}

ProcessSpec tool_call(std::vector<std::string> words, Duration timeout) {
  if (std::string& program = words.front(); !program.contains('/')) {
    const std::string found = program_named(program);
    program = found.empty() ? "/usr/sbin/" + program : found;
  }
  return {.argv = std::move(words), .environment = usual_environment(), .input = "", .timeout = timeout};
}

ProcessResult run_attached(std::vector<std::string> words, Duration timeout) {
  ProcessSpec spec = tool_call(std::move(words), std::max(timeout, Duration(1)));
  spec.attached = spec.whole_output = true;
  spec.environment = inherited_environment();
  std::erase_if(spec.environment, [](const std::string& entry) { return entry.starts_with("LC_ALL="); });
  spec.environment.emplace_back("LC_ALL=C");
  return run_to_end(std::move(spec));
}

std::string program_named(const std::string& name) {
  for (const char* folder : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"}) {
    const std::string program = folder + name;
    if (::access(program.c_str(), X_OK) == 0) return program;
  }
  return {};
}

}  // namespace hapair::agent
