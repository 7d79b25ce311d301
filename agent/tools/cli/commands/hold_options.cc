#include "agent/tools/cli/commands/hold_options.h"

#include "agent/tools/client/length.h"

namespace hapair::cli {

void HoldOptions::add_to(arguments::Command command, bool reason_required) {
  command
      .add_option("--reason", reason,
                  std::string("the reason, shown in hapair status") + (reason_required ? " (required)" : ""))
      .type_name("TEXT");
  command.add_option("--for", length, "time limit, such as 30m, 2h or 1d (default: none)")
      .type_name("TIME")
      .check([](const std::string& given) {
        return given.empty() ? "found nothing; leave --for out for a hold without a time limit" : "";
      });
  command.add_flag("--shorten", shorten, "replace a hold that would last longer");
}

std::expected<std::uint32_t, Failure> HoldOptions::seconds() const {
  constexpr std::int64_t kSecondUs = 1'000'000;
  constexpr std::int64_t kMostSeconds = 3650LL * 86400;
  if (length.empty()) return 0;
  const auto length_us = parse_length_us(length);
  if (length_us && *length_us >= kSecondUs && *length_us / kSecondUs <= kMostSeconds)
    return static_cast<std::uint32_t>(*length_us / kSecondUs);
  return std::unexpected(Failure{
      Exit::usage,
      "--for: found \"" + length + "\"; allowed: a number with s, m, h or d, such as 30m, 2h, 1d, at most 3650d"});
}

}  // namespace hapair::cli
