#include "agent/health/finding.h"

#include <fmt/core.h>
#include <algorithm>
#include <utility>
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

void Findings::add(const control::v1::HealthFinding& finding) {
  const auto same = std::ranges::find(all_, finding.text(), &control::v1::HealthFinding::text);
  if (same == all_.end()) return all_.push_back(finding);
  if (same->node() != finding.node() && !same->effect().empty()) same->clear_node();
}

control::v1::HealthFinding make_finding(const FindingKind& kind, const std::string& node, const std::string& other,
                                        const Particulars& about) {
  const std::string because = with_detail("", about.detail);
  const auto fill = [&](std::string_view text) {
    return fmt::format(fmt::runtime(text), fmt::arg("node", node), fmt::arg("other", other),
                       fmt::arg("pool", about.pool), fmt::arg("subject", about.subject),
                       fmt::arg("detail", about.detail), fmt::arg("because", because),
                       fmt::arg("advice", about.advice.text));
  };
  control::v1::HealthFinding made;
  made.set_code(std::string(kind.code));
  made.set_level(std::string(text_of(kind.level)));
  made.set_check(std::string(kind.check));
  made.set_node(kind.scope == Scope::node ? node : "");
  made.set_pool(about.pool);
  made.set_subject(about.subject);
  made.set_text(fill(kind.text));
  made.set_next_step(fill(kind.next_step));
  made.set_effect(std::string(text_of(kind.effect)));
  made.set_planned(kind.ending == Ending::release);
  made.set_passes(kind.ending == Ending::passes || about.advice.passes);
  return made;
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

const control::v1::ResourceStatus* failed_resource(const control::v1::PoolStatus& pool) {
  const auto found =
      std::ranges::find_if(pool.resources(), [](const auto& resource) { return !resource.last_reason().empty(); });
  return found == pool.resources().end() ? nullptr : &*found;
}

// The stop after a failure clears last_reason.
std::string failure_cause(const control::v1::PoolStatus& pool) {
  const control::v1::ResourceStatus* resource = failed_resource(pool);
  return resource == nullptr ? pool.failure() : resource->name() + ": " + resource->last_reason();
}

}  // namespace hapair::agent
