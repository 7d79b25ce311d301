// Another program, asked one question while this one waits for the answer.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::cli {

enum class Output : std::uint8_t { words, errors };  // its standard output, its standard error

struct Ran {
  std::string said;
  bool ended = false;  // false: its patience was over; it was killed, and is left behind where it hangs in the kernel
  int status = 0;      // of waitpid()
};
// words[0] is its absolute path. It reads nothing; what it says elsewhere than in `output` is dropped.
std::expected<Ran, std::string> run_program(const std::vector<std::string>& words, Output output, Duration patience);

}  // namespace hapair::cli
