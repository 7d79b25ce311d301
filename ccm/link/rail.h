// One rail: its fabric, its handshake with the partner, its own copy of the status page (nonces and proofs differ by
// rail), and its observations. ccmd's loop drives it. Nothing here blocks, allocates or owns a descriptor.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "ccm/base/ids.h"
#include "ccm/base/say.h"
#include "ccm/base/time.h"
#include "ccm/fabric/fabric.h"
#include "ccm/handshake/handshake.h"
#include "ccm/poison/giver.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/observation_ring.h"
#include "ccm/wire/page_news.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

// What a rail has observed of the partner: nothing, an unchanged page, or a change.
enum class RailUpdate : std::uint8_t { none, as_before, some };

class Rail {
 public:
  // `fabric` must be open. `fabric`, `random`, `journal` and the observation writer must outlive this object.
  Rail(RailId id, const RailName& name, const HandshakeIdentity& identity, const HandshakeSettings& settings,
       const LinkKeys& keys, Fabric& fabric, Random& random, Journal& journal = daemon_journal());

  // Sets the ring through which local clients receive this rail's observations.
  void set_observations(ObservationWriter& observations) { observations_ = &observations; }

  // ccmd writes the fields that all rails share here. The rail writes the handshake's fields.
  StatusPageLayout& page() { return page_.draft(); }
  void publish(Instant now);
  void withdraw(Instant now);

  void set_keys(Instant now, const LinkKeys& keys) { carry_out(now, handshake_.set_keys(now, keys)); }
  // Call when the partner uses a format that this release cannot read. For a few seconds, a failure to reach the
  // partner is then reported as an unreadable page, which does not lead to fencing.
  void note_other_version(Instant now);

  // Runs one iteration of ccmd's loop. `beats` is true if a heartbeat is due; if nothing was observed since the last
  // one, that is reported as silence. `late` is the loop's scheduling delay.
  void turn(Instant now, bool beats, Duration late);
  [[nodiscard]] std::optional<Instant> next_wake() const { return handshake_.next_wake(); }
  // Call after each turn(). With `in_step` (beat_grid.h) and no recent change, the partner's traffic does not wake the
  // loop before the next heartbeat.
  void rest(bool in_step);
  // True if an event on `fd` follows the partner's own schedule, rather than being an immediate answer to this node's
  // read.
  [[nodiscard]] bool hears_partner_at(int fd, Instant now) const;
  // True if this node's interface or device for the rail is unusable.
  [[nodiscard]] bool unusable() const {
    return !fabric_->trouble().empty() || self_.last_error == static_cast<std::uint8_t>(FabricError::link_down);
  }
  std::optional<Instant> take_look() { return fabric_->take_look(); }
  // Summarizes the observations since the last call.
  RailUpdate take_updates() { return std::exchange(news_, RailUpdate::none); }
  // The last read returned an authenticated page.
  [[nodiscard]] bool shows_partner() const { return shows_partner_; }

  [[nodiscard]] RailId id() const { return id_; }
  [[nodiscard]] const RailName& name() const { return name_; }
  [[nodiscard]] const Handshake& handshake() const { return handshake_; }
  [[nodiscard]] const RailSelfLayout& self() const { return self_; }
  // The authenticated page that the last turn() read. Each page is returned once.
  std::optional<std::span<const std::byte>> take_sealed_page();
  // The same without taking it; empty if there is none.
  [[nodiscard]] std::span<const std::byte> sealed_page() const {
    return sealed_ ? std::span<const std::byte>(read_buffer_) : std::span<const std::byte>();
  }
  // The poison fields of that page, copied when it was verified. Each is returned once.
  std::optional<PoisonObservation> take_poison_observation();
  // A session is established, so poison orders can be exchanged.
  [[nodiscard]] bool connected() const { return handshake_.session().has_value(); }
  // give_poison() sends the order in the next turn(). take_poison() returns an order from this rail that is newer than
  // `newest`.
  void give_poison(const PoisonWrite& order) { handshake_.give_poison(order); }
  std::optional<PoisonOrder> take_poison(Instant now, const PoisonOrder& newest);

 private:
  void poll_fabric(Instant now);
  void take(Instant now, const FabricEvent& event);
  void carry_out(Instant now, const HandshakeOutput& output);
  void observe(Instant now, ObservationKind kind, FabricError error, const PageCheck* judgement);
  void measure_read(Instant now);
  void receive_beat(Instant now);
  void note_poison_observation();
  void look(Instant now);
  bool post_read(Instant now, std::size_t bytes);
  void count_error(FabricError error);
  void log_refusals(Instant now, const RefusalList& refusals);
  void log_trouble();

  RailId id_;
  RailName name_;
  NodeName node_;
  NodeName partner_;
  PairName pair_;
  Fabric* fabric_;
  Journal* journal_;
  Duration pace_;
  Handshake handshake_;
  StatusPublisher page_;
  ObservationWriter* observations_ = nullptr;
  RailSelfLayout self_{};
  Duration late_{};
  std::string logged_trouble_;
  bool limitation_logged_ = false;
  bool observed_since_beat_ = false;
  PageChanges own_news_;
  int beats_as_before_ = 0;  // heartbeats since either node's page changed
  RailUpdate news_ = RailUpdate::none;
  bool shows_partner_ = false;
  PageChanges page_changes_;
  std::optional<PoisonObservation> poison_observation_;
  std::uint64_t other_versions_ = 0;  // the fabric's count at the last heartbeat
  Instant other_version_until_;
  bool sealed_ = false;
  std::uint64_t next_operation_ = 1;
  std::optional<Instant> read_posted_;
  std::optional<Instant> last_page_;
  std::size_t read_bytes_ = 0;  // the size of the current or last read
  bool read_given_up_ = false;  // the read timed out, so its completion is not reported again
  // When each kind of refusal was last logged. A new session resets these times.
  std::array<std::optional<Instant>, kRefusalKinds> logged_refusals_;
  // The partner's page. After an authenticated read, the next read skips the part that seldom changes.
  alignas(64) std::array<std::byte, kPageBytes> read_buffer_{};
  bool still_known_ = false;
  StillDigest still_;
  std::array<std::byte, kRecordBytes> write_buffer_{};
  ObservationLayout observation_{};
};

}  // namespace hapair::ccm
