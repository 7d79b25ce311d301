// `--reason`, `--for` and `--shorten`, which every command that sets a hold takes.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include "agent/tools/client/contact.h"
#include "ccm/arguments/arguments.h"

namespace hapair::cli {

struct HoldOptions {
  std::string reason;
  std::string length;  // "30m", "2h"; empty: no time limit
  bool shorten = false;

  void add_to(arguments::Command command, bool reason_required = false);
  // 0: no time limit.
  [[nodiscard]] std::expected<std::uint32_t, Failure> seconds() const;
};

}  // namespace hapair::cli
