#include "agent/tools/cli/setup/quorum_check.h"

#include <fmt/core.h>

#include <cstdint>

#include "agent/base/os/run_to_end.h"

namespace hapair::cli {
namespace {

constexpr Duration kQuorumTimeout = std::chrono::seconds(5);  // longer than hapaird's 3 s

}  // namespace

QuorumCheck check_quorum(const agent::AgentConfig& config) {
  if (config.arbiter != agent::ArbiterKind::corosync) return std::nullopt;
  const std::string& agent = config.places.daemon_program;
  if (agent.empty()) return std::unexpected("cannot query Corosync: hapaird is not in hapair's folder or in /usr/sbin");
  const auto lease = std::to_string(config.lease.duration / std::chrono::milliseconds(1));
  const auto ran = agent::run_attached(
      {agent, "--ask-corosync", config.pair.node.text(), config.pair.partner.text(), lease}, kQuorumTimeout);
  if (ran.end == agent::ProcessResult::End::could_not_start) return std::unexpected(ran.reason);
  const Json output_text = Json::parse(ran.out, nullptr, false);
  if (!output_text.is_object())
    return std::unexpected(fmt::format("{} gave no answer when asked to query Corosync", agent));
  if (output_text.contains("error")) return std::unexpected(output_text.value("error", ""));
  return QuorumFound{.problem = output_text.value("problem", ""),
                     .trouble = output_text.value("trouble", ""),
                     .text = output_text.value("text", ""),
                     .slack = std::chrono::milliseconds(output_text.value("slack_ms", std::int64_t{0}))};
}

std::string quorum_warning(const QuorumCheck& look) {
  if (!look) return {};
  if (!*look) return look->error() + "; leases are unavailable, so the results below that rely on them do not apply";
  if ((*look)->problem.empty()) return {};
  return "Corosync grants no leases, so the results below that rely on them do not apply: " + (*look)->problem;
}

std::string quorum_text(const QuorumCheck& look, const Style& style) {
  if (!look) return {};
  const auto& found = *look;
  std::string out = "\n" + toned("Current Corosync state on this node:", Tone::dim, style) + "\n";
  const auto row = [&](const std::string& text, Tone tone) {
    out += "  " + toned(wrapped(text, 2, style.width), tone, style) + "\n";
  };
  if (!found) {
    row(found.error(), Tone::bad);
    return out;
  }
  row(found->text, Tone::plain);
  if (!found->problem.empty()) row("no leases: " + found->problem, Tone::bad);
  if (!found->trouble.empty()) row(found->trouble, Tone::bad);
  if (found->slack.count() > 0) {
    row(fmt::format("a node may keep counting the quorum device's vote for {} after losing it; a takeover waits twice "
                    "that in addition to the lease",
                    duration_text(found->slack.count())),
        Tone::plain);
  }
  return out;
}

Json quorum_json(const QuorumCheck& look) {
  if (!look) return Json::object();
  const auto& found = *look;
  if (!found) return {{"corosync", {{"error", found.error()}}}};
  return {{"corosync",
           {{"votes", found->text},
            {"no_leases", found->problem},
            {"trouble", found->trouble},
            {"slack_ms", ms_of(found->slack)}}}};
}

}  // namespace hapair::cli
