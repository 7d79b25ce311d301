#include "agent/tools/cli/apply/pair_node.h"

#include <fmt/core.h>
#include "agent/base/os/printable.h"
#include "agent/tools/cli/apply/node_steps.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/oldest_partner.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

template <class Answer>
std::expected<Answer, std::string> read_answer(const std::expected<nlohmann::json, std::string>& answer,
                                               Answer (*convert)(const nlohmann::json&)) try {
  if (!answer) return std::unexpected(answer.error());
  return convert(*answer);
} catch (const nlohmann::json::exception&) {
  return std::unexpected("its answer is not understood; install the same version of hapair on both nodes");
}

// Empty unless the heartbeats explain why the partner's shell does not answer.
std::string why_partner_is_down(const Common& common) {
  using heartbeat::Verdict;
  const OptionalStatus status = optional_status(common);
  if (!status) return {};
  const std::string& verdict = status->partner_status().verdict();
  const bool down = verdict == Verdict::unreachable || verdict == Verdict::hung || verdict == Verdict::panicked ||
                    verdict == Verdict::rebooted;
  for (const auto& finding : status->health().findings()) {
    if (down && finding.check() == "partner" && !finding.effect().empty())
      return "no answer, because " + finding.text() + "; " + finding.next_step() +
             (status->partner_status().known_down() ? ". To change this node alone, see --partner-down" : "");
  }
  return {};
}

template <class Answer>
Answer answer_from_json(const nlohmann::json& json) {
  return json.get<Answer>();
}

}  // namespace

std::expected<nlohmann::json, std::string> PairNode::call(ApplyStep step, const Delivery& delivery) const {
  if (!shell_) return run_step(common_, step, delivery);
  const Duration timeout = std::chrono::minutes(step < ApplyStep::plan ? 2 : 30);
  const agent::ProcessResult ran = shell_->run(
      {"apply-step"}, encode_message({{"protocol", kApplyProtocol}, {"step", step}, {"delivery", delivery}}), timeout);
  const nlohmann::json reply = decode_message(ran.out);
  if (reply.contains("answer")) return reply["answer"];
  if (reply.contains("error") && reply["error"].is_string()) return std::unexpected(reply["error"].get<std::string>());
  if (const std::string down = why_partner_is_down(common_); !down.empty()) return std::unexpected(down);
  return std::unexpected(fmt::format(
      "no answer ({}). It needs hapair {} or later, and must accept ssh as root "
      "without a password; see also --via",
      agent::printable_line(ran.reason + ran.err.substr(0, ran.err.find_last_not_of("\r\n") + 1)), kOldestPartner));
}

std::expected<NodeIdentity, std::string> PairNode::identify() const {
  return read_answer(call(ApplyStep::identify, {}), answer_from_json<NodeIdentity>);
}

std::expected<NodeSurvey, std::string> PairNode::survey() const {
  return read_answer(call(ApplyStep::survey, {}), survey_from_json);
}

std::expected<NodePlan, std::string> PairNode::plan(const Delivery& delivery) const {
  return read_answer(call(ApplyStep::plan, delivery), answer_from_json<NodePlan>);
}

std::expected<CollectedFiles, std::string> PairNode::collect(const Delivery& delivery) const {
  return read_answer(call(ApplyStep::collect_files, delivery), answer_from_json<CollectedFiles>);
}

std::expected<RestorePlan, std::string> PairNode::plan_restore(const Delivery& delivery) const {
  return read_answer(call(ApplyStep::plan_restore, delivery), answer_from_json<RestorePlan>);
}

std::expected<void, std::string> PairNode::change(ApplyStep step, const Delivery& delivery) const {
  const auto answer = call(step, delivery);
  if (!answer) return std::unexpected(answer.error());
  return {};
}

std::string PairNode::lasting_path(const std::string& path) const {
  Delivery question;
  question.text = path;
  const auto answer = call(ApplyStep::lasting_name, question);
  return answer && answer->is_string() ? answer->get<std::string>() : path;
}

}  // namespace hapair::cli
