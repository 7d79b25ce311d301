// Runs an external program and waits for it.
#pragma once

#include <string>
#include <vector>

#include "agent/base/os/process.h"

namespace hapair::agent {

ProcessResult run_to_end(ProcessSpec spec);
// Searches a service's PATH. Empty if the program is not found.
std::string program_named(const std::string& name);
std::vector<std::string> inherited_environment();

// In the following, the first word is an absolute path or a name in a service's PATH.

// A call with the usual environment.
ProcessSpec tool_call(std::vector<std::string> words, Duration timeout);
inline ProcessResult run_tool(std::vector<std::string> words, Duration timeout) {
  return run_to_end(tool_call(std::move(words), timeout));
}
// Runs it with this process's environment and English messages. See ProcessSpec::attached.
ProcessResult run_attached(std::vector<std::string> words, Duration timeout);

}  // namespace hapair::agent
