// Chooses which of the blocks that the partner's hapaird publishes reach the engine. The caller reports readings in the
// order in which the local ccmd made them. Pure.
//
// Terms
//   page    A status block that was read over a rail. Its content was current at some time between the posting of the
//           read (`from`) and its completion (`until`).
//   notice  A copy of the same content beside a heartbeat on a mailbox disk (ccm/wire/notice.h). It was current at some
//           time between `from`, when this node sent the heartbeat that it answers, and `until`. That answer is
//           authenticated, names this ccmd incarnation and is at most a second old (ccm/network/beat_exchange.h), so
//           stale or replayed data never gets here.
//
// Invariant: the engine's view of the partner never goes back in time. The engine needs no more than that, because an
// offer, a request or a consent counts whenever and however it is read (docs/safety.md).
//
// Proof, by the order of two readings. Within one incarnation of the partner's ccmd, the heartbeat counter orders them.
//   1. A notice after a page counts only if its `from` is after the page's `until`, and only while the rails are
//      silent. That refuses a slow disk read that began earlier. If this hapaird has read no page, the first notice
//      takes the page's place, because it arrived after every page that an earlier hapaird read.
//   2. A notice after a notice counts only with a higher counter in the same incarnation, or if its `from` is after the
//      other's `until`. This holds across several disks.
//   3. A page after a notice counts unless it has a lower counter in the same incarnation, or is from another
//      incarnation and was posted before the notice's `until`.
//   4. A page after a page counts unless it has a lower serial from the same run of hapaird. The engine checks that
//      too, and orders the runs.
//   5. After a poison order, a reading counts only if its `from` is after the local ccmd accepted the order.
//
// A notice may come from a boot that no page has shown. Publisher records that boot ID before it consents to a start,
// as it does for a page. The proof of a reboot needs the boot phase, and comes from pages alone.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {

// Where and when a block was read.
struct BlockReading {
  Incarnation incarnation;  // of the ccmd that published it
  std::uint64_t ccm_beat = 0;
  BootId boot_id;
  Instant from;  // the block was current at some time between `from` and `until`
  Instant until;
};

// For a notice: what its heartbeat reported about the publishing hapaird.
struct AgentBeat {
  ccm::ClientState state = ccm::ClientState::none;
  std::uint64_t beat = 0;
  std::uint64_t run_id = 0;  // identifies the daemon's registration
};

enum class NoticeOutcome : std::uint8_t {
  handed_on,
  nothing_new,    // the engine already has this block
  rails_deliver,  // the rails are not silent
  no_page,        // this hapaird has read no page, and the notice may predate its start
  before_page,    // the notice may predate the last page that was read
  before_poison,  // the notice may predate the partner's poison order
  out_of_order,   // the notice may predate the last accepted notice
};
inline constexpr std::size_t kNoticeFates = 7;
std::string_view text_of(NoticeOutcome fate);

class PartnerBlocks {
 public:
  // The partner's hapaird counts as heard for `heard_for` after its heartbeat advanced on a disk.
  explicit PartnerBlocks(Duration heard_for) : heard_for_(heard_for) {}

  // Takes an authenticated page. Returns true if the engine should get its block.
  bool take_page(const BlockReading& reading, const ccm::AgentBlockLayout& block);
  // Takes a notice that ccmd has accepted. `rails_silent`: the partner runs, but no rail answers.
  NoticeOutcome take_notice(const BlockReading& reading, const AgentBeat& agent, const ccm::AgentBlockLayout& block,
                            bool rails_silent);
  // ccmd accepted a poison order at that time, possibly before this hapaird started.
  void poisoned_at(Instant at) { poisoned_at_ = at; }
  // The next reading is passed on even if its block is unchanged.
  void forget_delivered() { delivered_serial_ = delivered_run_id_ = 0; }
  [[nodiscard]] bool has_delivered(const ccm::AgentBlockLayout& block) const {
    return block.serial == delivered_serial_ && block.agent_life == delivered_run_id_;
  }
  // True if the partner's hapaird is alive according to a disk, so that its notices are current.
  [[nodiscard]] bool agent_heard(Instant now, bool rails_silent) const;
  [[nodiscard]] std::uint64_t count(NoticeOutcome fate) const { return fates_.at(static_cast<std::size_t>(fate)); }

 private:
  [[nodiscard]] bool may_be_older_than_notice(const BlockReading& page) const;
  [[nodiscard]] std::optional<NoticeOutcome> refusal(const BlockReading& reading, bool rails_silent) const;
  bool hand_on(const ccm::AgentBlockLayout& block);

  Duration heard_for_;
  std::optional<BlockReading> page_;    // the newest authenticated page
  std::optional<BlockReading> notice_;  // the last accepted notice
  std::optional<Instant> first_notice_at_;
  AgentBeat agent_;  // from notice_
  std::optional<Instant> agent_moved_;
  Instant poisoned_at_ = Instant::min();
  std::uint64_t delivered_serial_ = 0;
  std::uint64_t delivered_run_id_ = 0;
  std::array<std::uint64_t, kNoticeFates> fates_{};
};

}  // namespace hapair::agent
