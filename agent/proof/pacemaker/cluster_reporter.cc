#include "agent/proof/pacemaker/cluster_reporter.h"

#include <utility>

namespace hapair::agent {

ClusterReporter::ClusterReporter(const MembershipCheck::Parts& parts, const NodeName& partner, Done done,
                                 MembershipCheck::Trouble trouble)
    : runner_(parts.runner),
      config_(parts.config),
      node_(config_->partner_node.empty() ? partner.text() : config_->partner_node),
      done_(std::move(done)),
      look_(
          parts, [this](const std::string& output_text, Duration took) { looked(output_text, took); },
          std::move(trouble)) {}

void ClusterReporter::take_up() {
  look_.take_up();  // even if the check is now disabled, an earlier hapaird may have left a setting changed
}

void ClusterReporter::tell(ClusterNotice word) {
  running_.reset();
  if (!config_->look_at_once) return say(word);
  word_ = word;
  look_.look();
}

void ClusterReporter::take_back_down() {
  const bool awaited = word_ == ClusterNotice::down;
  const bool runs = running_ != nullptr && said_ == ClusterNotice::down;
  if (!awaited && !runs) return;
  if (awaited) word_.reset();
  if (runs) running_.reset();
  done_(ClusterReported{.word = ClusterNotice::down,
                        .done = false,
                        .output_text = "it has continued booting and may be a cluster member again",
                        .took = {}});
}

void ClusterReporter::looked(const std::string& output_text, Duration took) {
  const std::optional<ClusterNotice> word = std::exchange(word_, std::nullopt);
  done_(ClusterReported{
      .word = ClusterNotice::look, .done = output_text.empty(), .output_text = output_text, .took = took});
  if (word && !word_) say(*word);  // skip it if the callback made a newer request
}

void ClusterReporter::say(ClusterNotice word) {
  if (word == ClusterNotice::look) return;
  said_ = word;
  ProcessSpec spec{.argv = {config_->stonith_admin, word == ClusterNotice::down ? "--confirm" : "--reboot", node_},
                   .environment = usual_environment(),
                   .input = "",
                   .timeout = config_->timeout,
                   .what = "telling the cluster"};
  running_ = runner_->run(std::move(spec), [this, word](const ProcessResult& result) { answered(word, result); });
}

void ClusterReporter::answered(ClusterNotice word, const ProcessResult& result) {
  const auto ended = std::move(running_);  // keeps the process object alive until this callback returns
  const bool done = result.succeeded();
  done_(ClusterReported{.word = word,
                        .done = done,
                        .output_text = done ? "" : objection_of(result, "stonith_admin"),
                        .took = result.took});
}

}  // namespace hapair::agent
