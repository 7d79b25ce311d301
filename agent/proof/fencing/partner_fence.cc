#include "agent/proof/fencing/partner_fence.h"

#include <cstring>
#include <utility>

namespace hapair::agent {

std::string_view text_of(PartnerFence::State state) {
  switch (state) {
    case PartnerFence::State::none:
      return "none";
    case PartnerFence::State::ordered:
      return "ordered";
    case PartnerFence::State::taken:
      return "taken";
    case PartnerFence::State::done:
      return "done";
    case PartnerFence::State::failed:
      return "failed";
  }
  return "none";
}

void PartnerFence::begin(Instant until) {
  until_ = until;
  state_ = State::ordered;
  ++number_;
  reason_.clear();
}

bool PartnerFence::become(State state, std::string reason) {
  if (state == state_) return false;
  state_ = state;
  reason_ = std::move(reason);
  return true;
}

bool PartnerFence::find_over() {
  // The partner accepted the order, so report an ordinary reboot, however far its boot has progressed.
  if (state_ == State::taken) return hear({.progress = ccm::PoisonProgress::rebooted});
  return under_way() &&
         become(State::done, "no reset is needed: " + partner_.text() + " has rebooted and runs only its early ccmd");
}

bool PartnerFence::hear(const PoisonUpdate& news) {
  using ccm::PoisonProgress;
  if (!under_way()) return false;
  const std::string partner = partner_.text();
  if (news.own_ccm_lost) {
    return become(State::failed, "the local ccmd stopped before " + partner + " reported a new boot ID");
  }
  switch (news.progress) {
    case PoisonProgress::none:
    case PoisonProgress::written:
    case PoisonProgress::stopped:  // never the answer to a reset order
      return false;
    case PoisonProgress::rebooted:
      if (state_ == State::taken) return become(State::done, partner + " reported a new boot ID");
      return become(State::failed,
                    partner + " rebooted before it received the order; repeat the request if it must still be reset");
    case PoisonProgress::accepted:
    case PoisonProgress::resetting:
      return become(State::taken, "");
    case PoisonProgress::cannot: {
      const std::string errno_of = news.error == 0 ? "" : std::string(": ") + std::strerror(news.error);
      return become(State::failed, "ccmd on " + partner + " cannot reset its node (" +
                                       std::string(ccm::text_of(news.reason)) + errno_of +
                                       "); set ccm.poison.reset there, or use a power switch");
    }
    case PoisonProgress::no_rail:
      return become(State::failed, "no rail to " + partner + " is connected, so the order was not sent");
    case PoisonProgress::not_known:
      return become(State::failed,
                    "ccmd on " + partner + " does not support reset orders; install the same version on both nodes");
    case PoisonProgress::lost:
      return become(State::failed, "every rail to " + partner + " was lost before it received the order");
    case PoisonProgress::restarted:
      return become(State::failed, "ccmd on " + partner + " restarted and lost the order");
  }
  return false;
}

bool PartnerFence::expire(Instant now) {
  if (!under_way() || now < until_) return false;
  const char* what = state_ == State::taken ? " accepted the reset order, but did not report a new boot ID"
                                            : " did not accept the reset order";
  return become(State::failed, partner_.text() + what + " in time; it may still be running");
}

}  // namespace hapair::agent
