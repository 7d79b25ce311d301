// Starts another program. The callers read from it and wait for it in their own ways.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace hapair::agent {

struct SpawnSpec {
  std::vector<std::string> argv;                          // argv[0] is the program's absolute path
  std::optional<std::vector<std::string>> environment{};  // empty: inherit this process's
  // The child's standard descriptors; -1 is /dev/null.
  int in = -1;
  int out = -1;
  int err = -1;
  int keep_open = -1;  // an extra descriptor that the child inherits; ignored with `isolated`
  // The child gets its own session, no other descriptors, default signals and ordinary scheduling.
  bool isolated = false;
  bool search_path = false;    // argv[0] may be a name in PATH
  bool keep_priority = false;  // an isolated child keeps this process's nice value
};

// Returns when the program's exec has succeeded. The error is an errno value.
std::expected<pid_t, int> spawn(const SpawnSpec& spec);

}  // namespace hapair::agent
