#include "agent/tools/render/heartbeat_text.h"

#include <fmt/core.h>

#include <utility>

namespace hapair::cli {
namespace {

// Uses microseconds below 1 ms (rails), and milliseconds above (disks).
std::string short_time_text(std::uint64_t ns) {
  constexpr std::uint64_t kMs = 1'000'000;
  const auto value = static_cast<double>(ns);
  return ns < kMs ? fmt::format("{:.1f} us", value / 1e3) : fmt::format("{:.2f} ms", value / 1e6);
}

}  // namespace

std::string round_trip_text(std::uint64_t last_ns, std::uint64_t mean_ns) {
  if (last_ns == 0) return {};
  return fmt::format("round trip {} (mean {})", short_time_text(last_ns), short_time_text(mean_ns));
}

std::string suspicion_text(const control::v1::PartnerStatus& partner) {
  return fmt::format("suspicion {:.2f}", partner.suspicion());
}

std::vector<std::string> limits_text(const control::v1::StatusReply& status, const Style& style) {
  std::vector<std::string> out;
  std::string limits;
  for (const auto& limit : status.partner_status().limits()) {
    limits += fmt::format("{}{} {:.1f} ms ({})", limits.empty() ? "heartbeat timeouts: " : ", ", limit.what(),
                          static_cast<double>(limit.limit_us()) / 1000, limit.why());
  }
  if (!limits.empty()) out.push_back(std::move(limits));
  if (const auto& health = status.local_health(); health.factor() > 1) {
    out.push_back(
        toned(fmt::format("heartbeat timeouts are multiplied by {} (up to heartbeat.ceiling_ms): {} on this node",
                          health.factor(), health.fact()),
              Tone::bad, style));
  }
  return out;
}

}  // namespace hapair::cli
