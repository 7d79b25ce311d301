#include "agent/daemon/cluster_fence.h"

#include <fmt/core.h>

namespace hapair::agent {

namespace {

// A partner that is booting or writing a crash dump is never reset (docs/safety.md).
bool boots(const heartbeat::Assessment& assessment) {
  return assessment.verdict == heartbeat::Verdict::panicked ||
         (assessment.verdict == heartbeat::Verdict::rebooted && !assessment.stalled);
}

}  // namespace

// If so, the fence succeeds without a reset. That also keeps the cluster's next device from interrupting the boot.
bool ClusterFence::partner_runs_ccm_alone() {
  link_.look();
  if (engine_.configuration_differs()) return false;  // the nodes may disagree about who the partner is
  const auto& sighting = link_.watch().sighting();
  return boots(link_.watch().assessment()) && sighting && ccm::ccm_alone(sighting->phase);
}

CommandReply ClusterFence::begin(const std::string& by, std::chrono::seconds limit) {
  const std::string partner = config_.pair.partner.text();
  const auto refuse = [](std::string why) { return CommandReply{.accepted = false, .text = std::move(why)}; };
  if (config_.arbiter != ArbiterKind::pacemaker) {
    return refuse(fmt::format("this node's arbiter is \"{}\"; reset orders are available only under Pacemaker",
                              text_of(config_.arbiter)));
  }
  if (partner_runs_ccm_alone()) {
    partner_fence_.begin(clock_.now() + limit);
    partner_fence_.find_over();
    report();
    return {.accepted = true, .text = partner_fence_.reason(), .decision = partner_fence_.number()};
  }
  const heartbeat::Assessment& seen = link_.watch().assessment();
  if (boots(seen)) {
    return refuse(
        fmt::format("{} {}, so it is not reset now", partner,
                    seen.verdict == heartbeat::Verdict::panicked ? "panicked and is writing its dump" : "is booting"));
  }
  // Replace any pending order, which may be for an earlier boot.
  if (!link_.reset_partner([this](const PoisonUpdate& news) { on_progress(news); })) {
    return refuse("the local ccmd is not running, so " + partner + " did not receive the order; start ccmd");
  }
  partner_fence_.begin(clock_.now() + limit);
  fence_limit_ = call_at(
      loop_, partner_fence_.until(),
      [](sd_event_source*, std::uint64_t, void* context) {
        auto* self = static_cast<ClusterFence*>(context);
        if (self->partner_fence_.expire(self->clock_.now())) self->report();
        return 0;
      },
      this);
  log_event_(Severity::notice, "cluster-fence",
             fmt::format("sent a reset order to {}, as requested by {} for the cluster", partner, by));
  return {.accepted = true, .text = partner + " was sent a reset order", .decision = partner_fence_.number()};
}

void ClusterFence::on_progress(const PoisonUpdate& news) {
  const bool over =
      news.progress == ccm::PoisonProgress::rebooted && partner_runs_ccm_alone() && partner_fence_.find_over();
  if (over || partner_fence_.hear(news)) report();
}

void ClusterFence::report() {
  const std::string partner = config_.pair.partner.text();
  switch (partner_fence_.state()) {
    case PartnerFence::State::none:
    case PartnerFence::State::ordered:
      return;
    case PartnerFence::State::taken:
      return log_event_(
          Severity::notice, "cluster-fence",
          fmt::format("ccmd on {} accepted the order and is resetting its node; waiting for a new boot ID", partner));
    case PartnerFence::State::done:
      log_event_(Severity::notice, "cluster-fence", fmt::format("{} is fenced: {}", partner, partner_fence_.reason()));
      break;
    case PartnerFence::State::failed:
      log_event_(Severity::error, "cluster-fence",
                 fmt::format("fencing of {} failed: {}. The cluster will try its next device or retry", partner,
                             partner_fence_.reason()));
      break;
  }
  fence_limit_.reset();
  link_.withdraw_poison();
}

void ClusterFence::describe(control::v1::StatusReply& reply) const {
  if (partner_fence_.state() == PartnerFence::State::none) return;
  reply.mutable_cluster_fence()->set_state(std::string(text_of(partner_fence_.state())));
  reply.mutable_cluster_fence()->set_reason(partner_fence_.reason());
  reply.mutable_cluster_fence()->set_number(partner_fence_.number());
}

}  // namespace hapair::agent
