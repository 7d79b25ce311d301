#include "agent/core/partner/partner_blocks.h"

namespace hapair::agent {

std::string_view text_of(NoticeOutcome fate) {
  switch (fate) {
    case NoticeOutcome::handed_on:
      return "handed-on";
    case NoticeOutcome::nothing_new:
      return "nothing-new";
    case NoticeOutcome::rails_deliver:
      return "rails-tell";
    case NoticeOutcome::no_page:
      return "no-page";
    case NoticeOutcome::before_page:
      return "before-page";
    case NoticeOutcome::before_poison:
      return "before-poison";
    case NoticeOutcome::out_of_order:
      return "out-of-order";
  }
  return "unknown";
}

bool PartnerBlocks::hand_on(const ccm::AgentBlockLayout& block) {
  if (block.serial == 0 || has_delivered(block)) return false;
  delivered_serial_ = block.serial;
  delivered_run_id_ = block.agent_life;
  return true;
}

bool PartnerBlocks::may_be_older_than_notice(const BlockReading& page) const {
  if (!notice_) return false;
  if (page.incarnation == notice_->incarnation) return page.ccm_beat < notice_->ccm_beat;
  return page.from <= notice_->until;
}

bool PartnerBlocks::take_page(const BlockReading& reading, const ccm::AgentBlockLayout& block) {
  // A slow read on another rail may carry an older block. Notices must still be newer than its completion.
  if (!page_ || reading.until >= page_->until) page_ = reading;
  if (reading.from <= poisoned_at_ || may_be_older_than_notice(reading)) return false;
  // The engine orders the runs of the partner's hapaird.
  if (block.agent_life == delivered_run_id_ && block.serial < delivered_serial_) return false;
  return hand_on(block);
}

std::optional<NoticeOutcome> PartnerBlocks::refusal(const BlockReading& reading, bool rails_silent) const {
  if (!rails_silent) return NoticeOutcome::rails_deliver;
  if (!page_ && reading.from <= first_notice_at_) return NoticeOutcome::no_page;
  if (page_ && reading.from <= page_->until) return NoticeOutcome::before_page;
  if (reading.from <= poisoned_at_) return NoticeOutcome::before_poison;
  if (!notice_) return std::nullopt;
  const bool in_order = reading.incarnation == notice_->incarnation ? reading.ccm_beat > notice_->ccm_beat
                                                                    : reading.from > notice_->until;
  if (!in_order) return NoticeOutcome::out_of_order;
  return std::nullopt;
}

NoticeOutcome PartnerBlocks::take_notice(const BlockReading& reading, const AgentBeat& agent,
                                         const ccm::AgentBlockLayout& block, bool rails_silent) {
  if (!first_notice_at_) first_notice_at_ = reading.until;
  NoticeOutcome fate = NoticeOutcome::nothing_new;
  if (const auto refused = refusal(reading, rails_silent)) {
    fate = *refused;
  } else {
    const bool same_incarnation =
        notice_ && notice_->incarnation == reading.incarnation && agent_.run_id == agent.run_id;
    const bool moved = agent.state == ccm::ClientState::registered && same_incarnation && agent.beat != agent_.beat;
    if (moved) agent_moved_ = reading.until;
    if (agent.state != ccm::ClientState::registered) agent_moved_.reset();
    notice_ = reading;
    agent_ = agent;
    if (hand_on(block)) fate = NoticeOutcome::handed_on;
  }
  ++fates_.at(static_cast<std::size_t>(fate));
  return fate;
}

bool PartnerBlocks::agent_heard(Instant now, bool rails_silent) const {
  const bool since_page = agent_moved_ && (!page_ || *agent_moved_ > page_->until);
  return rails_silent && since_page && now - *agent_moved_ <= heard_for_;
}

}  // namespace hapair::agent
