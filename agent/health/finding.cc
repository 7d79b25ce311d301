#include "agent/health/finding.h"

#include <fmt/core.h>
#include <algorithm>
#include <utility>
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

std::string_view text_of(Effect effect) {
  return effect == Effect::blocks ? "blocks" : effect == Effect::endangers ? "endangers" : "";
}

void Findings::add(const control::v1::HealthFinding& finding) {
  const auto same = std::ranges::find(all_, finding.text(), &control::v1::HealthFinding::text);
  if (same == all_.end()) return all_.push_back(finding);
  if (same->node() != finding.node() && !same->effect().empty()) same->clear_node();
}

void Findings::add(HealthLevel level, Effect effect, Finding finding) {
  control::v1::HealthFinding made;
  made.set_level(std::string(text_of(level)));
  made.set_check(finding.check);
  made.set_node(std::move(finding.node));
  made.set_text(std::move(finding.text));
  made.set_next_step(std::move(finding.next_step));
  made.set_pool(std::move(finding.pool));
  made.set_effect(std::string(text_of(effect)));
  made.set_planned(finding.planned);
  add(made);
}

std::string run_on(std::string_view node, std::string_view command, std::string_view before) {
  return fmt::format("{}{}run{}{}: {}", before, before.empty() ? "" : ", then ", node.empty() ? "" : " on ", node,
                     command);
}

std::string repair_fence_device(const control::v1::StatusReply& status, const std::string& node) {
  const bool may_lack_power =
      node == status.node() && status.partner_status().verdict() == heartbeat::Verdict::unreachable;
  return run_on(node, "hapair fence test",
                may_lack_power ? "restore the power and network of " + status.partner() : "repair the device");
}

std::string with_detail(const std::string& text, const std::string& detail) {
  return detail.empty() ? text : text + ": " + detail;
}

std::string failure_cause(const control::v1::PoolStatus& pool) {
  for (const auto& resource : pool.resources()) {
    if (!resource.last_reason().empty()) return resource.name() + ": " + resource.last_reason();
  }
  return pool.failure();  // the stop after a failure has cleared last_reason
}

}  // namespace hapair::agent
