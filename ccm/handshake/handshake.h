// The handshake of one rail (docs/safety.md), and the monitoring of the resulting session. Pure; it does not allocate
// after construction.
//
//   1. Read the partner's status page: its incarnation, boot ID and nonce (`partner_`).
//   2. Write "hello" into its mailbox, with a MAC of the pair's key over both nonces.
//   3. Read its page again. A proof over this node's nonce shows that it runs, saw the hello and holds the key.
//   4. Write "connected", with a MAC of the session key.
// Both nodes do this. A node is connected when it has written step 4 and has seen the partner's hello and "connected",
// all for the current nonces and incarnations.
//
// A node creates a new nonce when it starts and whenever its connection fails. When the partner's incarnation or nonce
// changes, it returns to step 1 but keeps its own nonce, or the two would restart each other for ever. At least one
// nonce is always new, so no two sessions share a key.
//
// During a key rotation the nodes may sign with different keys. The session key then comes from the key of the node
// whose name sorts first.
//
// The caller passes in each fabric event, and carries out its output before the next. It calls tick() at the end of
// each loop iteration, at the latest at next_wake().
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "ccm/base/random.h"
#include "ccm/base/time.h"
#include "ccm/handshake/inbox.h"
#include "ccm/handshake/proof.h"

namespace hapair::ccm {

struct HandshakeSettings {
  Duration pace{};                // the read interval while connected; also the longest wait between attempts
  Duration operation_deadline{};  // an operation or attempt that takes longer ends the connection
  Duration stall_timeout{};       // extra time for an operation, to allow for retransmissions
  Duration setup_timeout{};       // extra time for a connection attempt, to allow for adapter firmware
  [[nodiscard]] Duration answer_deadline() const { return operation_deadline + stall_timeout; }
  [[nodiscard]] Duration attempt_deadline() const { return operation_deadline + setup_timeout; }
};

enum class SessionEnd : std::uint8_t {
  partner_restarted,  // the partner's page shows a new incarnation
  partner_renewed,    // the partner has a new nonce, because it lost its own connection
  not_the_partner,    // the page at the partner's address is no longer the partner's
  connection_lost,    // the fabric reported a lost connection or a failed operation
  deadline,           // an operation had no answer within the deadline
  key_changed,        // this node signs with another key
};
std::string_view text_of(SessionEnd end);

struct RefusalCounters {
  std::uint64_t key = 0;
  std::uint64_t identity = 0;
  std::uint64_t layout = 0;
  std::uint64_t stale = 0;
  std::uint64_t malformed = 0;
  PairName foreign_pair;  // the names that the last refused peer claimed
  NodeName foreign_node;
  LayoutRange foreign_layouts;  // from the last page with no layout in common
};

// The result of validating a page.
struct PageCheck {
  bool readable = false;  // false if the bytes are not a page of the partner
  PageError error = PageError::malformed;
  PageProof proof = PageProof::none;
};

struct RecordWrite {
  std::size_t offset = 0;  // into the partner's mailbox
  std::array<std::byte, kRecordBytes> bytes{};
};

struct HandshakeOutput {
  std::optional<FabricError> drop;  // end the connection or attempt first; the value says why
  bool connect = false;
  bool read = false;  // read the partner's status page
  std::optional<RecordWrite> write;
  bool publish = false;                 // nonce, state, proof or session changed: the partner must see it now
  std::optional<Duration> established;  // a session began; the time since both pages were first seen
  std::optional<SessionEnd> ended;
  std::optional<PageCheck> page;  // set by page()
  RefusalList refusals;           // newly rejected input, to be logged; already counted
};

class Handshake {
 public:
  // `random` must outlive this object. It provides nonces and jitter.
  Handshake(const HandshakeIdentity& identity, const HandshakeSettings& settings, const LinkKeys& keys, Random& random);

  // Call before tick() when a heartbeat is due. A read that is nearly due is then sent together with the heartbeat.
  void beat(Instant now);
  // `mailbox` is this node's own mailbox page.
  HandshakeOutput tick(Instant now, std::span<const std::byte> mailbox);
  HandshakeOutput connected(Instant now);
  HandshakeOutput not_connected(Instant now, FabricError error);
  HandshakeOutput lost(Instant now, FabricError error);
  // `still` caches the digest of the page's unchanged part.
  HandshakeOutput page(Instant now, std::span<const std::byte> bytes, StillDigest& still);
  HandshakeOutput page_failed(Instant now, FabricError error);
  // Call when the page needs a second read operation. Restarts the read deadline.
  void read_goes_on(Instant now);
  HandshakeOutput write_done(Instant now, FabricError error);

  // A new current key ends the session, so that no session outlives the key that it was derived from.
  HandshakeOutput set_keys(Instant now, const LinkKeys& keys);

  // Sends the poison order at the next tick(), if there is a session. It is written once, and is lost if the session
  // ends.
  void give_poison(const PoisonWrite& order) {
    if (session_) poison_to_give_ = order;
  }
  // Writes a heartbeat into the partner's memory at the next tick(). It needs no session, so a partner that cannot read
  // still learns that this node is alive. `serial` increases within an incarnation.
  void give_beat(std::uint64_t serial) { beat_to_give_ = serial; }
  // Returns true for each new heartbeat that the partner has written here.
  bool take_beat(std::span<const std::byte> mailbox, RefusalList& refusals);
  // The partner's poison order, if there is a new one. See HandshakeInbox for `newest`.
  std::optional<PoisonOrder> take_poison(std::span<const std::byte> mailbox, const PoisonOrder& newest,
                                         RefusalList& refusals);

  // When tick() is next needed; empty if only a fabric event can cause progress.
  [[nodiscard]] std::optional<Instant> next_wake() const;

  // For the status page.
  [[nodiscard]] HandshakeState state() const;
  [[nodiscard]] const Nonce& nonce() const { return own_.nonce; }
  [[nodiscard]] const Mac& proof() const { return proof_; }
  [[nodiscard]] Incarnation proof_for() const { return proof_for_; }
  [[nodiscard]] const std::optional<Key>& session() const { return session_; }

  [[nodiscard]] const std::optional<HandshakeEnd>& partner() const { return partner_; }
  [[nodiscard]] const RefusalCounters& refused() const { return refused_; }

 private:
  friend struct HandshakeInspector;  // tests

  enum class Link : std::uint8_t {
    idle,        // no connection, no attempt, nothing outstanding
    connecting,  // connect() was asked for and not answered
    up,
    draining,  // dropped, with completions outstanding
  };

  // The progress of one handshake, which is identified by the two nodes' nonces.
  struct Round {
    Instant seen_at;     // when the partner's page was first read
    Instant greeted_at;  // when the partner's hello first matched that page and this node's nonce
    bool greeted = false;
    bool hello_posted = false;
    bool hello_written = false;
    bool proof_seen = false;
    bool connected_posted = false;
    bool connected_written = false;
    bool partner_in_session = false;  // the partner's page has carried the session's MAC
    bool proof_wrong = false;
    bool mac_wrong = false;
    Mac partner_proof{};
    Instant rewrite_at;  // when to repeat the last handshake write, which a delayed older one may have overwritten
  };
  struct PendingWrite {
    RecordKind kind = RecordKind::hello;
    std::uint64_t round = 0;
    Instant posted;
  };
  struct PageFault {
    RefusalKind kind = RefusalKind::malformed;
    PairName pair;
    NodeName node;
    LayoutRange layouts;
    bool operator==(const PageFault& other) const {
      return kind == other.kind && pair == other.pair && node == other.node && layouts.min == other.layouts.min &&
             layouts.max == other.layouts.max;
    }
  };
  // What this node's page last published.
  struct Published {
    HandshakeState state = HandshakeState::searching;
    std::uint64_t round = 0;
    bool proof = false;
    bool session = false;
    bool operator==(const Published&) const = default;
  };

  void draw_nonce();
  void begin_round();
  void forget_partner();
  void adopt_partner(Instant now, const HandshakeEnd& end, HandshakeOutput& out);
  void end_session(SessionEnd why, HandshakeOutput& out);
  void fail_link(Instant now, SessionEnd why, std::optional<FabricError> drop, HandshakeOutput& out);
  void give_up_attempt(Instant next, FabricError why, HandshakeOutput& out);
  void drained();
  void progress(Instant now);
  Duration next_wait();
  [[nodiscard]] bool refusing() const;

  void count(const Refusal& refusal);
  PageCheck page_is_no_page(std::span<const std::byte> bytes, PageError error, HandshakeOutput& out);
  PageCheck foreign_page(const PageFault& fault, PageError error, HandshakeOutput& out);
  void verify_proof(Instant now, const StatusHead& head, HandshakeOutput& out);
  PageCheck judge_mac(bool authentic, const StatusHead& head, HandshakeOutput& out);

  void advance(Instant now, HandshakeOutput& out);
  void answer_greeting(Instant now);
  void establish_if_complete(Instant now, HandshakeOutput& out);
  void enforce_deadline(Instant now, HandshakeOutput& out);
  void write_if_due(Instant now, HandshakeOutput& out);
  [[nodiscard]] std::optional<RecordKind> step_to_write(Instant now) const;
  [[nodiscard]] RecordView record_of(RecordKind kind) const;
  void read_if_due(Instant now, HandshakeOutput& out);
  HandshakeOutput finish(HandshakeOutput out);

  HandshakeIdentity identity_;
  HandshakeSettings settings_;
  LinkKeys keys_;
  Random* random_;
  HandshakeEnd own_;
  HandshakeInbox inbox_;

  Link link_ = Link::idle;
  bool attempt_out_ = false;
  std::optional<Instant> read_out_;
  std::optional<PendingWrite> write_out_;
  Instant attempt_at_;
  Instant next_connect_;
  Instant next_read_;
  Duration slack_{};  // an attempt may be this early, and a read this late, to coincide with a heartbeat

  std::optional<HandshakeEnd> partner_;
  std::uint64_t round_number_ = 0;
  Round round_;
  std::optional<Key> round_key_;  // the session's key, if this round completes
  std::optional<Key> session_;
  Mac proof_{};
  Incarnation proof_for_;
  std::optional<PageFault> page_fault_;
  Mac refused_proof_{};
  static constexpr std::size_t kPastNonces = 8;
  std::array<Nonce, kPastNonces> past_nonces_{};  // a message for one of these is late, not invalid
  std::size_t next_past_nonce_ = 0;

  int quick_left_ = 0;
  Duration wait_{};
  std::optional<PoisonWrite> poison_to_give_;
  std::optional<std::uint64_t> beat_to_give_;
  Published published_;
  RefusalCounters refused_;
};

}  // namespace hapair::ccm
