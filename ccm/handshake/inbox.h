// Validates the messages (records) that the partner writes into this node's mailbox page. Anyone who reaches the memory
// can write there, so a record with a wrong MAC only increments a counter, once.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "ccm/handshake/proof.h"
#include "ccm/wire/link_keys.h"
#include "ccm/wire/mailbox_page.h"
#include "ccm/wire/poison.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

enum class RefusalKind : std::uint8_t {
  key,        // a MAC or proof that was not made with the pair's key
  identity,   // another pair or node name
  layout,     // no layout version in common
  stale,      // a record for an older nonce or incarnation
  malformed,  // garbage
};
inline constexpr std::size_t kRefusalKinds = 5;
std::string_view text_of(RefusalKind kind);

// One rejected input. The sender's names are unverified.
struct Refusal {
  RefusalKind kind = RefusalKind::malformed;
  PairName pair;
  NodeName node;
  LayoutRange layouts;
};

// The refusals that one event can cause: at most one for the status page, and one for each mailbox slot.
class RefusalList {
 public:
  static constexpr std::size_t kMax = 4;
  void add(const Refusal& refusal) {
    if (count_ < kMax) items_[count_++] = refusal;
  }
  [[nodiscard]] std::span<const Refusal> items() const { return {items_.data(), count_}; }

 private:
  std::array<Refusal, kMax> items_;
  std::size_t count_ = 0;
};

// Who this node is and whom it expects.
struct HandshakeIdentity {
  PairName pair;
  NodeName node;
  NodeName partner;
  Incarnation incarnation;
  BootId boot_id;
};

class HandshakeInbox {
 public:
  HandshakeInbox(const HandshakeIdentity& identity, const LinkKeys& keys) : identity_(identity), keys_(keys) {}

  void set_keys(const LinkKeys& keys) { keys_ = keys; }
  // This node has a new nonce, so the slots' records are outdated.
  void own_nonce_changed();
  // The partner's incarnation or nonce has changed, so its earlier "connected" no longer counts.
  void partner_changed();

  // Checks the hello and "connected" slots. A record for one of `past_nonces` is late, and is ignored without counting.
  void poll(std::span<const std::byte> mailbox, const Nonce& own_nonce, std::span<const Nonce> past_nonces,
            const HandshakeEnd* partner, const Key* session_key, RefusalList& refusals);

  // Returns each new poison order once. `partner` and `session_key` belong to the current session; an order that
  // arrives before the session is checked once the session exists. `newest` is the partner's last order on any rail. A
  // new order must have a higher serial than `newest`, or withdraw it.
  std::optional<PoisonOrder> poison(std::span<const std::byte> mailbox, const Nonce& own_nonce,
                                    std::span<const Nonce> past_nonces, const HandshakeEnd& partner,
                                    const Key& session_key, const PoisonOrder& newest, RefusalList& refusals);

  // Returns true for each new heartbeat that the partner has written for this node's current nonce. The partner is then
  // alive, even if its page is unreadable. Repeated heartbeats, and those of an earlier incarnation, do not count.
  bool beat(std::span<const std::byte> mailbox, const Nonce& own_nonce, std::span<const Nonce> past_nonces,
            RefusalList& refusals);

  // The sender of a valid hello for this node's current nonce.
  [[nodiscard]] const std::optional<HandshakeEnd>& greeted_by() const { return greeted_by_; }
  // True once the current partner's "connected" under the session's key was seen.
  [[nodiscard]] bool confirmed() const { return confirmed_; }
  // The sender's incarnation if the last hello was signed with the wrong key; otherwise 0.
  [[nodiscard]] Incarnation wrong_key_of() const { return wrong_key_of_; }

 private:
  friend struct HandshakeInspector;  // tests

  struct Slot {
    std::array<std::byte, kRecordBytes> bytes{};
    bool settled = true;   // these bytes need no further check
    bool counted = false;  // counted as refused
    bool torn_before = false;
  };

  [[nodiscard]] bool signed_with_pair_key(const Slot& slot) const;
  static bool changed(Slot& slot, std::span<const std::byte> now);
  void refuse(Slot& slot, RefusalKind kind, const RecordView& record, RefusalList& refusals);
  // The slot's record, if it is intact and from the partner.
  std::optional<RecordView> read(Slot& slot, RecordKind kind, RefusalList& refusals);
  struct Nonces {
    const Nonce& own;
    std::span<const Nonce> past;
  };
  void judge_hello(const Nonces& nonces, RefusalList& refusals);
  void judge_connected(const Nonces& nonces, const HandshakeEnd* partner, const Key* session_key,
                       RefusalList& refusals);
  // False if the record is for another nonce or incarnation of this node.
  bool is_for_us(Slot& slot, const RecordView& record, const Nonces& nonces, RefusalList& refusals);

  HandshakeIdentity identity_;
  LinkKeys keys_;
  Slot hello_;
  Slot connected_;
  Slot poison_;
  Slot beat_;
  Incarnation beat_from_;  // the sender of the last valid heartbeat
  Incarnation beat_from_before_;
  std::uint64_t beat_serial_ = 0;
  std::optional<HandshakeEnd> greeted_by_;
  bool confirmed_ = false;
  Incarnation wrong_key_of_;
};

}  // namespace hapair::ccm
