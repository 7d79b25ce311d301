// Runs an external program and waits for it.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::cli {

enum class Output : std::uint8_t { words, errors };  // standard output, standard error

struct Ran {
  std::string output_text;
  bool ended = false;  // false: it timed out and was killed; if it hangs in the kernel, it is left behind
  int status = 0;      // from waitpid()
};
// words[0] is an absolute path. It gets no input, and only `output` is captured.
std::expected<Ran, std::string> run_program(const std::vector<std::string>& words, Output output, Duration wait_limit);

}  // namespace hapair::cli
