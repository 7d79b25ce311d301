// `hapair watchdog`: records the result of a test of this node's watchdog.
#include <cstdint>
#include <memory>

#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/outcome.h"

namespace hapair::cli {
namespace {

Exit record_watchdog_test(const Common& common, std::uint32_t reset_ms) {
  control::v1::Request request;
  request.mutable_watchdog_test()->set_reset_ms(reset_ms);
  return run_command(common, request);
}

}  // namespace

void add_watchdog(CommandLine& line) {
  const auto reset_ms = std::make_shared<int>();
  const arguments::Command group = line.add_group("watchdog", {.what = "record a test of this node's watchdog",
                                                               .example = "hapair watchdog accept --reset-ms 9600"});
  line.add(
          "accept",
          {.what = "record that you have seen the watchdog reset such a machine, so that leases may rely on it",
           .example = "hapair watchdog accept --reset-ms 9600",
           .notes = "hapair drill run watchdog, on the partner, measures the time and records it for you.\n"
                    "If the watchdog resets later than you say, or not at all, both nodes can write to one disk."},
          [&line, reset_ms] { return record_watchdog_test(line.common(), static_cast<std::uint32_t>(*reset_ms)); },
          group)
      .add_option("--reset-ms", *reset_ms, "the longest measured time from the last feed to the reset")
      .type_name("MS")
      .range(100, 600'000)
      .required();
  line.add(
      "forget", {.what = "treat the watchdog as untested again", .example = "hapair watchdog forget"},
      [&line] { return record_watchdog_test(line.common(), 0); }, group);
}

}  // namespace hapair::cli
