#include "ccm/handshake/handshake.h"

#include <algorithm>
#include <utility>

#include "ccm/base/check.h"

namespace hapair::ccm {
namespace {

// The wait between reads while the handshake is progressing. Sixteen waits outlast one heartbeat interval of a partner
// that has just started. After that, the wait doubles up to the interval.
constexpr Duration kQuickWait = std::chrono::microseconds(500);
constexpr int kQuickTries = 16;
constexpr int kSlackShare = 8;            // 1/8 interval: see slack_
constexpr int kBeatShare = 2;             // a read that is due within half an interval is made with the heartbeat
constexpr int kRewritePaces = 1;          // intervals until an unanswered handshake message is rewritten
constexpr int kRefusedRewritePaces = 10;  // the same if the partner is refused, which needs an operator to fix

}  // namespace

std::string_view text_of(SessionEnd end) {
  switch (end) {
    case SessionEnd::partner_restarted:
      return "the partner's ccmd restarted";
    case SessionEnd::partner_renewed:
      return "the partner began a new handshake";
    case SessionEnd::not_the_partner:
      return "the partner's address no longer returns a valid status";
    case SessionEnd::connection_lost:
      return "the connection was lost";
    case SessionEnd::deadline:
      return "an operation timed out";
    case SessionEnd::key_changed:
      return "the key was changed";
  }
  return "unknown";
}

Handshake::Handshake(const HandshakeIdentity& identity, const HandshakeSettings& settings, const LinkKeys& keys,
                     Random& random)
    : identity_(identity),
      settings_(settings),
      keys_(keys),
      random_(&random),
      own_{identity.node, identity.incarnation, identity.boot_id, {}},
      inbox_(identity, keys) {
  HAPAIR_CHECK(identity.incarnation.value() != 0, "0 means that no incarnation was seen");
  HAPAIR_CHECK(identity.node != identity.partner, "the configuration refuses a node that is its own partner");
  random_->fill(std::as_writable_bytes(std::span(own_.nonce)));
  slack_ = settings_.pace / kSlackShare;
}

HandshakeOutput Handshake::tick(Instant now, std::span<const std::byte> mailbox) {
  HandshakeOutput out;
  const auto greeted_before = inbox_.greeted_by();
  const bool key_known = round_key_ && (round_.proof_seen || !keys_.other());
  inbox_.poll(mailbox, own_.nonce, past_nonces_, partner_ ? &*partner_ : nullptr, key_known ? &*round_key_ : nullptr,
              out.refusals);
  for (const Refusal& refusal : out.refusals.items()) count(refusal);
  if (inbox_.greeted_by() && inbox_.greeted_by() != greeted_before) {
    // The partner is present, so skip the backoff.
    progress(now);
    next_connect_ = std::min(next_connect_, now);
    if (link_ == Link::connecting && now - attempt_at_ >= settings_.pace) {
      give_up_attempt(now, FabricError::disconnected, out);
    }
  }
  advance(now, out);
  return finish(out);
}

std::optional<PoisonOrder> Handshake::take_poison(std::span<const std::byte> mailbox, const PoisonOrder& newest,
                                                  RefusalList& refusals) {
  if (!session_ || !partner_) return std::nullopt;
  const auto order = inbox_.poison(mailbox, own_.nonce, past_nonces_, *partner_, *session_, newest, refusals);
  for (const Refusal& refusal : refusals.items()) count(refusal);
  return order;
}

bool Handshake::take_beat(std::span<const std::byte> mailbox, RefusalList& refusals) {
  const bool taken = inbox_.beat(mailbox, own_.nonce, past_nonces_, refusals);
  for (const Refusal& refusal : refusals.items()) count(refusal);
  return taken;
}

HandshakeOutput Handshake::set_keys(Instant now, const LinkKeys& keys) {
  HandshakeOutput out;
  const bool changed = keys.current() != keys_.current();
  keys_ = keys;
  inbox_.set_keys(keys);
  if (changed) {
    end_session(SessionEnd::key_changed, out);
    draw_nonce();
    forget_partner();
    begin_round();
    progress(now);
  }
  return finish(out);
}

void Handshake::beat(Instant now) {
  if (session_ && now + settings_.pace / kBeatShare + slack_ >= next_read_) next_read_ = std::min(next_read_, now);
}

HandshakeOutput Handshake::connected(Instant now) {
  HandshakeOutput out;
  attempt_out_ = false;
  if (link_ == Link::draining) drained();
  if (link_ == Link::connecting) {
    link_ = Link::up;
    next_read_ = now;
    advance(now, out);
  }
  return finish(out);
}

HandshakeOutput Handshake::not_connected(Instant now, FabricError /*error*/) {
  HandshakeOutput out;
  attempt_out_ = false;
  if (link_ == Link::draining) drained();
  if (link_ == Link::connecting) {
    link_ = Link::idle;
    next_connect_ = std::max(now, attempt_at_ + settings_.pace);
  }
  return finish(out);
}

HandshakeOutput Handshake::lost(Instant now, FabricError /*error*/) {
  HandshakeOutput out;
  if (link_ == Link::up) fail_link(now, SessionEnd::connection_lost, std::nullopt, out);
  return finish(out);
}

HandshakeOutput Handshake::page_failed(Instant now, FabricError error) {
  HandshakeOutput out;
  read_out_.reset();
  if (link_ == Link::draining) drained();
  if (link_ == Link::up) fail_link(now, SessionEnd::connection_lost, error, out);
  return finish(out);
}

void Handshake::read_goes_on(Instant now) {
  if (read_out_) read_out_ = now;
}

HandshakeOutput Handshake::write_done(Instant now, FabricError error) {
  HandshakeOutput out;
  const auto done = std::exchange(write_out_, std::nullopt);
  if (link_ == Link::draining) drained();
  if (link_ != Link::up) return finish(out);
  if (error != FabricError::none) {
    fail_link(now, SessionEnd::connection_lost, error, out);
    return finish(out);
  }
  if (done && done->round == round_number_) {
    if (done->kind == RecordKind::hello) round_.hello_written = true;
    if (done->kind == RecordKind::connected) round_.connected_written = true;
  }
  advance(now, out);
  return finish(out);
}

HandshakeOutput Handshake::page(Instant now, std::span<const std::byte> bytes, StillDigest& still) {
  HandshakeOutput out;
  const Instant posted = read_out_.value_or(now);
  read_out_.reset();
  if (link_ == Link::draining) drained();
  if (link_ != Link::up) return finish(out);

  const auto head = parse_status_head(bytes);
  if (!head) {
    out.page = page_is_no_page(bytes, head.error(), out);
  } else if (head->pair != identity_.pair || head->node != identity_.partner) {
    out.page = foreign_page({RefusalKind::identity, head->pair, head->node, {}}, PageError::not_a_page, out);
  } else {
    page_fault_.reset();
    const HandshakeEnd end{head->node, head->incarnation, head->boot_id, head->nonce};
    if (partner_ != end) adopt_partner(now, end, out);
    verify_proof(now, *head, out);
    const bool authentic = round_.proof_seen && round_key_ && page_is_authentic(bytes, still, *round_key_);
    out.page = judge_mac(authentic, *head, out);
  }
  next_read_ = session_ ? std::max(posted + settings_.pace + slack_, now) : now + next_wait();
  advance(now, out);
  return finish(out);
}

// ---- pages -----------------------------------------------------------------------------------------------------

PageCheck Handshake::page_is_no_page(std::span<const std::byte> bytes, PageError error, HandshakeOutput& out) {
  switch (error) {
    case PageError::torn:
      break;  // the partner was writing the page; read it again
    case PageError::not_a_page: {
      // All zeros means that the partner has not published yet. Anything else is garbage.
      const bool blank = std::ranges::all_of(bytes.first(std::min(bytes.size(), sizeof kStatusMagic)),
                                             [](std::byte b) { return b == std::byte{0}; });
      if (!blank) return foreign_page({RefusalKind::malformed, {}, {}, {}}, error, out);
      break;
    }
    case PageError::no_layout:
      return foreign_page({RefusalKind::layout, {}, {}, layouts_of(bytes)}, error, out);
    case PageError::malformed:
      return foreign_page({RefusalKind::malformed, {}, {}, {}}, error, out);
    case PageError::not_authentic:
      break;  // only judge_mac() reports this
  }
  return {false, error, PageProof::none};
}

PageCheck Handshake::foreign_page(const PageFault& fault, PageError error, HandshakeOutput& out) {
  if (page_fault_ != fault) {
    const Refusal refusal{fault.kind, fault.pair, fault.node, fault.layouts};
    count(refusal);
    out.refusals.add(refusal);
  }
  page_fault_ = fault;
  end_session(SessionEnd::not_the_partner, out);
  forget_partner();
  return {false, error, PageProof::none};
}

void Handshake::verify_proof(Instant now, const StatusHead& head, HandshakeOutput& out) {
  if (round_.proof_seen || head.proof_for != own_.incarnation) return;
  const auto key_of_proof_over = [&](const Nonce& nonce) {
    HandshakeEnd own = own_;
    own.nonce = nonce;
    return keys_.find([&](const Key& key) { return same(head.proof, proof_of(key, identity_.pair, *partner_, own)); });
  };
  if (const Key* key = key_of_proof_over(own_.nonce)) {
    if (partner_->node < own_.node) round_key_ = session_key_of(*key, identity_.pair, own_, *partner_);
    round_.proof_seen = true;
    round_.proof_wrong = false;
    round_.partner_proof = head.proof;
    progress(now);
    return;
  }
  if (std::ranges::any_of(past_nonces_, [&](const Nonce& nonce) { return key_of_proof_over(nonce) != nullptr; }))
    return;
  round_.proof_wrong = true;
  if (head.proof == refused_proof_) return;
  refused_proof_ = head.proof;
  const Refusal refusal{RefusalKind::key, head.pair, head.node, {}};
  count(refusal);
  out.refusals.add(refusal);
}

PageCheck Handshake::judge_mac(bool authentic, const StatusHead& head, HandshakeOutput& out) {
  if (authentic) {
    round_.partner_in_session = true;
    round_.mac_wrong = false;
    return {true, {}, PageProof::session};
  }
  const bool proved = round_.proof_seen && head.proof == round_.partner_proof;
  const PageProof proof = proved ? PageProof::handshake : PageProof::none;
  // The partner may need one more read to complete its side, and has no session key until then.
  if (!session_ || !round_.partner_in_session) return {true, {}, proof};
  if (!round_.mac_wrong) {
    const Refusal refusal{RefusalKind::key, head.pair, head.node, {}};
    count(refusal);
    out.refusals.add(refusal);
  }
  round_.mac_wrong = true;
  return {false, PageError::not_authentic, PageProof::none};
}

void Handshake::count(const Refusal& refusal) {
  switch (refusal.kind) {
    case RefusalKind::key:
      ++refused_.key;
      break;
    case RefusalKind::identity:
      ++refused_.identity;
      refused_.foreign_pair = refusal.pair;
      refused_.foreign_node = refusal.node;
      break;
    case RefusalKind::layout:
      ++refused_.layout;
      refused_.foreign_layouts = refusal.layouts;
      break;
    case RefusalKind::stale:
      ++refused_.stale;
      break;
    case RefusalKind::malformed:
      ++refused_.malformed;
      break;
  }
}

// ---- rounds ----------------------------------------------------------------------------------------------------

void Handshake::draw_nonce() {
  past_nonces_[next_past_nonce_] = own_.nonce;
  next_past_nonce_ = (next_past_nonce_ + 1) % kPastNonces;
  random_->fill(std::as_writable_bytes(std::span(own_.nonce)));
  inbox_.own_nonce_changed();
}

void Handshake::begin_round() {
  ++round_number_;
  round_ = Round{};
  round_key_.reset();
  proof_ = {};
  proof_for_ = Incarnation();
}

void Handshake::forget_partner() {
  if (!partner_) return;
  partner_.reset();
  inbox_.partner_changed();
  begin_round();
}

void Handshake::adopt_partner(Instant now, const HandshakeEnd& end, HandshakeOutput& out) {
  if (partner_) {
    end_session(partner_->incarnation == end.incarnation ? SessionEnd::partner_renewed : SessionEnd::partner_restarted,
                out);
  }
  partner_ = end;
  inbox_.partner_changed();
  begin_round();
  round_.seen_at = now;
  round_key_ = session_key_of(keys_.current(), identity_.pair, own_, end);
  progress(now);
}

void Handshake::end_session(SessionEnd why, HandshakeOutput& out) {
  if (session_) out.ended = why;
  session_.reset();
  poison_to_give_.reset();
}

void Handshake::fail_link(Instant now, SessionEnd why, std::optional<FabricError> drop, HandshakeOutput& out) {
  out.drop = drop;
  out.connect = false;
  out.read = false;
  out.write.reset();
  end_session(why, out);
  draw_nonce();
  forget_partner();
  begin_round();
  page_fault_.reset();
  link_ = Link::draining;
  next_connect_ = now + next_wait();
  drained();
}

// An attempt that began before the partner was up may wait until its deadline. If the partner's hello arrives
// meanwhile, connect again at once. No session existed, so the nonce stays.
void Handshake::give_up_attempt(Instant next, FabricError why, HandshakeOutput& out) {
  out.drop = why;
  link_ = Link::draining;
  next_connect_ = next;
  drained();
}

void Handshake::drained() {
  if (!attempt_out_ && !read_out_ && !write_out_) link_ = Link::idle;
}

bool Handshake::refusing() const {
  if (page_fault_ && page_fault_->kind != RefusalKind::malformed) return true;
  if (!partner_ || round_.proof_seen) return false;
  return round_.proof_wrong || inbox_.wrong_key_of() == partner_->incarnation;
}

HandshakeState Handshake::state() const {
  if (session_) return HandshakeState::connected;
  if (refusing()) return HandshakeState::refused;
  if (round_.proof_seen) return HandshakeState::confirming;
  if (round_.hello_written) return HandshakeState::proving;
  if (round_.hello_posted) return HandshakeState::greeting;
  return HandshakeState::searching;
}

// ---- pace ------------------------------------------------------------------------------------------------------

void Handshake::progress(Instant now) {
  quick_left_ = kQuickTries;
  wait_ = std::min(kQuickWait, settings_.pace);
  next_read_ = std::min(next_read_, now + wait_);
}

Duration Handshake::next_wait() {
  if (refusing()) return settings_.pace;
  if (quick_left_ > 0) {
    --quick_left_;
    return std::min(kQuickWait, settings_.pace);
  }
  wait_ = std::clamp(2 * wait_, std::min(kQuickWait, settings_.pace), settings_.pace);
  // Up to 25 % of jitter keeps the two nodes from missing each other repeatedly.
  std::byte jitter{};
  random_->fill(std::span(&jitter, 1));
  return wait_ - wait_ / 4 * std::to_integer<int>(jitter) / 255;
}

std::optional<Instant> Handshake::next_wake() const {
  switch (link_) {
    case Link::idle:
      return next_connect_;
    case Link::connecting:
      return attempt_at_ + settings_.attempt_deadline();
    case Link::draining:
      return std::nullopt;
    case Link::up:
      break;
  }
  Instant wake = read_out_ ? *read_out_ + settings_.answer_deadline() : next_read_;
  if (write_out_) wake = std::min(wake, write_out_->posted + settings_.answer_deadline());
  return wake;
}

// ---- steps -----------------------------------------------------------------------------------------------------

void Handshake::advance(Instant now, HandshakeOutput& out) {
  answer_greeting(now);
  establish_if_complete(now, out);
  enforce_deadline(now, out);
  if (link_ == Link::up) {
    write_if_due(now, out);
    read_if_due(now, out);
  } else if (link_ == Link::idle && now + slack_ >= next_connect_ && !out.drop) {
    link_ = Link::connecting;
    attempt_out_ = true;
    attempt_at_ = now;
    out.connect = true;
  }
}

// Publishes this node's proof once the partner's hello shows that it holds the key and saw this node's nonce. The hello
// must match the page that this node read, or the proof would go to an earlier incarnation.
void Handshake::answer_greeting(Instant now) {
  if (round_.greeted || !partner_ || inbox_.greeted_by() != partner_) return;
  round_.greeted = true;
  round_.greeted_at = now;
  proof_ = proof_of(keys_.current(), identity_.pair, own_, *partner_);
  proof_for_ = partner_->incarnation;
  progress(now);
}

void Handshake::establish_if_complete(Instant now, HandshakeOutput& out) {
  if (session_ || link_ != Link::up || !partner_) return;
  if (!round_.greeted || !round_.proof_seen || !round_.connected_written || !inbox_.confirmed()) return;
  HAPAIR_CHECK(round_key_.has_value(), "a round with a partner has its key");
  session_ = round_key_;
  out.established = now - std::max(round_.seen_at, round_.greeted_at);
}

void Handshake::enforce_deadline(Instant now, HandshakeOutput& out) {
  const auto late = [&](Instant posted) { return now - posted >= settings_.answer_deadline(); };
  if (link_ == Link::connecting && now - attempt_at_ >= settings_.attempt_deadline()) {
    give_up_attempt(now + settings_.pace, FabricError::deadline, out);
  }
  if (link_ == Link::up && ((read_out_ && late(*read_out_)) || (write_out_ && late(write_out_->posted)))) {
    fail_link(now, SessionEnd::deadline, FabricError::deadline, out);
  }
}

void Handshake::write_if_due(Instant now, HandshakeOutput& out) {
  if (write_out_ || !partner_) return;
  const auto write = [&](const RecordView& record, const Key& key) {
    out.write = RecordWrite{record_offset(record.kind), encode_record(record, key)};
    write_out_ = PendingWrite{record.kind, round_number_, now};
  };
  if (poison_to_give_) {
    const PoisonWrite order = *std::exchange(poison_to_give_, std::nullopt);
    RecordView record = record_of(RecordKind::poison);
    record.to_boot_id = partner_->boot_id;
    record.serial = order.serial;
    record.withdrawn = order.withdrawn;
    record.resets = order.resets;
    return write(record, session_.value());
  }
  if (const auto step = step_to_write(now)) {
    (*step == RecordKind::hello ? round_.hello_posted : round_.connected_posted) = true;
    round_.rewrite_at = now + settings_.pace * (refusing() ? kRefusedRewritePaces : kRewritePaces);
    return write(record_of(*step), *step == RecordKind::hello ? keys_.current() : round_key_.value());
  }
  if (beat_to_give_) {
    RecordView record = record_of(RecordKind::beat);
    record.serial = *std::exchange(beat_to_give_, std::nullopt);
    write(record, keys_.current());
  }
}

std::optional<RecordKind> Handshake::step_to_write(Instant now) const {
  const bool again = now >= round_.rewrite_at;
  if (!round_.proof_seen) return round_.hello_posted && !again ? std::nullopt : std::optional(RecordKind::hello);
  if (round_.connected_posted && (round_.partner_in_session || !again)) return std::nullopt;
  return RecordKind::connected;
}

RecordView Handshake::record_of(RecordKind kind) const {
  return {kind,         identity_.pair, identity_.node, own_.incarnation, partner_->incarnation,
          own_.boot_id, own_.nonce,     partner_->nonce};
}

void Handshake::read_if_due(Instant now, HandshakeOutput& out) {
  if (read_out_ || now < next_read_) return;
  read_out_ = now;
  out.read = true;
}

HandshakeOutput Handshake::finish(HandshakeOutput out) {
  const Published current{state(), round_number_, proof_for_.value() != 0, session_.has_value()};
  out.publish = current != published_;
  published_ = current;
  return out;
}

}  // namespace hapair::ccm
