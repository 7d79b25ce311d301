// `hapair health`, with the exit codes of a monitoring plugin.
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/health_text.h"

namespace hapair::cli {
namespace {

Exit show_health(const Common& common) {
  control::v1::StatusRequest parts;
  parts.set_health_only(true);
  const OptionalStatus status = optional_status(common, parts);
  control::v1::Health health;
  if (status && status->has_health()) {
    health = status->health();
  } else {
    health.set_level("unknown");
    health.set_summary(status ? "this hapaird is too old to report its health; run: hapair restart" : status.error());
  }
  if (common.json) {
    print_json(json_of(health));
  } else {
    print(health_text(health, style_of_terminal()) + uncovered_text(health, style_of_terminal()));
  }
  return static_cast<Exit>(health_code(health));
}

}  // namespace

void add_health(CommandLine& line) {
  line.add("health",
           {.what = "show whether the pair could fail over now, in both directions",
            .example = "hapair health",
            .endings = {{0, "ok"},
                        {1, "warning"},
                        {2, "critical, or a usage error"},
                        {3, "unknown: hapaird does not answer"}}},
           [&line] { return show_health(line.common()); });
}

}  // namespace hapair::cli
