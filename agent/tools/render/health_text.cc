#include "agent/tools/render/health_text.h"

#include <fmt/core.h>

#include <array>

#include "agent/core/model/health_level.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kFindingIndent = 12;

}  // namespace

int health_code(const control::v1::Health& health) {
  return health.level() == agent::HealthLevel::ok         ? 0
         : health.level() == agent::HealthLevel::warning  ? 1
         : health.level() == agent::HealthLevel::critical ? 2
                                                          : 3;
}

std::string verdict_text(const control::v1::Health& health, const Style& style) {
  constexpr std::array<std::pair<const char*, Tone>, 4> kLevels{
      {{"OK", Tone::good}, {"WARNING", Tone::caution}, {"CRITICAL", Tone::bad}, {"UNKNOWN", Tone::bad}}};
  const auto& [word, tone] = kLevels.at(static_cast<std::size_t>(health_code(health)));
  return fmt::format("HEALTH {}: {}\n", toned(word, tone, style), health.summary());
}

// A next step is not wrapped, so that its command can be copied.
std::string findings_text(const google::protobuf::RepeatedPtrField<control::v1::HealthFinding>& findings,
                          const Style& style) {
  std::string out;
  for (int i = 0; i < findings.size(); ++i) {
    const control::v1::HealthFinding& finding = findings[i];
    out += toned(padded("  " + finding.level(), kFindingIndent),
                 finding.level() == agent::HealthLevel::critical ? Tone::bad : Tone::caution, style) +
           wrapped(finding.text(), kFindingIndent, style.width) + "\n";
    const bool shared = i + 1 < findings.size() && findings[i + 1].next_step() == finding.next_step();
    if (!shared && !finding.next_step().empty())
      out += std::string(kFindingIndent, ' ') + "Next: " + finding.next_step() + "\n";
  }
  return out;
}

std::string health_text(const control::v1::Health& health, const Style& style) {
  const std::string fences =
      health.recent_fences().empty()
          ? ""
          : padded("  note", kFindingIndent) + wrapped(health.recent_fences(), kFindingIndent, style.width) + "\n";
  return verdict_text(health, style) + findings_text(health.findings(), style) + fences;
}

std::string uncovered_text(const control::v1::Health& health, const Style& style) {
  if (health.uncovered().empty()) return {};
  std::string out = toned("These failures would need an operator:", Tone::dim, style) + "\n";
  for (const auto& each : health.uncovered())
    out += "  " + wrapped(fmt::format("{}; remedy: {}", each.failure(), each.remedy()), 4, style.width) + "\n";
  return out;
}

}  // namespace hapair::cli
