// Turns observations of the partner into its state (the verdict; see the table in docs/glossary.md). It has one
// detector each for the rails' answers, ccmd's heartbeat, hapaird's heartbeat and every network. It does no I/O.
//
// Only authenticated data counts. A boot ID needs the session's MAC or the handshake's proof, and a phase needs the
// session's MAC. A page with neither shows only that something answers. A heartbeat from a network, or one written into
// this node's memory, shows that the partner runs while its page is unreadable, and moves no pool.
//
// A verdict that can lead to a takeover needs the partner's own report (panicked) or silence on every configured link.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/status_page.h"
#include "heartbeat/client_watch.h"
#include "heartbeat/detector.h"
#include "heartbeat/sighting.h"
#include "heartbeat/verdict.h"

namespace hapair::heartbeat {

// One observation of the partner, from ccmd.
struct Observation {
  Instant when;
  RailId rail;        // for every kind except Kind::beat
  NetworkId network;  // for Kind::beat
  ccm::ObservationKind kind = ccm::ObservationKind::pending;
  ccm::FabricError error = ccm::FabricError::none;  // for Kind::failed
  ccm::PageProof proof = ccm::PageProof::none;
  std::optional<ccm::StatusView> page;  // for Kind::page
  std::optional<ccm::BeatView> beat;    // for Kind::beat
  bool other_version = false;           // for Kind::unreadable: it is hapair, in a format that this release cannot read
};

struct WatchLimits {
  Duration pace{};         // the polling interval
  Duration floor{};        // the shortest timeout for the rails and for ccmd's heartbeat
  Duration agent_floor{};  // the shortest timeout for hapaird's heartbeat; at least three of its intervals apply
  Duration ceiling{};
  // How long the partner may stay in each phase before that is reported. Zero means no limit.
  std::array<Duration, ccm::kBootPhases> phase_bounds{};
  // Each network's heartbeat interval. Zero if the network does not exist.
  std::array<Duration, ccm::kMaxNetworks> network_paces{};
  // How long a heartbeat may take to arrive: a write and a read for a disk, and zero for an IP network.
  std::array<Duration, ccm::kMaxNetworks> network_lags{};
  // Names for the evidence. If one is empty, the number is used.
  std::array<std::string, ccm::kMaxRails> rail_names{};        // "ib0"
  std::array<std::string, ccm::kMaxNetworks> network_names{};  // "network mgmt", "disk mailbox"
};

// The longest time to detect silence on this network.
Duration network_ceiling(const WatchLimits& limits, std::size_t network);
// The shortest time to detect silence on this network.
Duration network_floor(const WatchLimits& limits, std::size_t network);

class PartnerWatch {
 public:
  explicit PartnerWatch(const WatchLimits& limits);

  // observe() and own_ccm_lost() return the new assessment if it has changed.
  std::optional<Assessment> observe(const Observation& seen);
  // The local ccmd has stopped reporting, so the partner's state is unknown.
  std::optional<Assessment> own_ccm_lost(Instant now, std::string why);
  // Multiplies the timeouts, up to the ceiling, while this node is overloaded.
  void widen(int factor);

  [[nodiscard]] const Assessment& assessment() const { return current_; }
  // The last authenticated page.
  [[nodiscard]] const std::optional<ccm::StatusView>& proven_page() const { return proven_; }
  // The partner is unproven because it runs an incompatible version.
  [[nodiscard]] bool other_version() const { return other_version_ && current_.verdict == Verdict::unproven; }
  // The boot ID and phase from the last authenticated page.
  [[nodiscard]] const std::optional<Sighting>& sighting() const { return sighting_; }
  [[nodiscard]] double suspicion() const;
  [[nodiscard]] const Detector& rail_detector() const { return rail_; }
  // The rail's last answer is older than the heartbeat timeout.
  [[nodiscard]] bool rail_late(RailId rail) const { return rails_.at(rail.value()).late; }
  [[nodiscard]] const Detector& ccm_detector() const { return ccm_; }
  [[nodiscard]] const Detector& agent_detector() const { return agent_; }
  [[nodiscard]] const ClientWatch& clients() const { return clients_; }
  // Null if the network is not configured.
  [[nodiscard]] const Detector* network_detector(NetworkId network) const;

 private:
  friend struct WatchInspector;  // tests
  // The state of one rail. The detectors below are for the partner, and any rail can satisfy them.
  struct Rail {
    ccm::FabricError last_error = ccm::FabricError::none;
    Instant failed_at;
    bool host_answers = false;  // the partner's host reported the last failure, so the host is up
    bool sealed = false;        // its last page carried the session's MAC
    Instant last_page;
    bool late = false;
    Instant written;         // when the partner last wrote a heartbeat here while reads failed
    Instant written_since;   // when that run of writes began
    Instant unsealed_since;  // when the current run of pages without the session's MAC began
    bool unsealed = false;
    Instant strange;        // the last invalid answer, if no page has come since
    Instant strange_since;  // the first such answer in a row
  };
  struct Network {
    Detector detector;
    Duration lag;
    std::optional<ccm::BeatView> last;
    Instant heard;
    std::optional<Instant> unanswered_since{};  // since when the partner's heartbeats acknowledge only old ones

    // The earliest time at which the partner can have created the last heartbeat.
    [[nodiscard]] Instant made() const { return heard - lag; }
    // The number of heartbeats lost between `last` and `beat`.
    [[nodiscard]] std::uint64_t lost_before(const ccm::BeatView& beat) const;
  };
  struct Finding {
    Verdict verdict = Verdict::unknown;
    std::vector<Evidence> because;
    bool agent_left = false;
    bool own_link_down = false;
    std::optional<Instant> deaf_since{};
  };

  void take_page(const Observation& seen);
  std::optional<Finding> judge(const Observation& seen);
  std::optional<Finding> judge_silence(const Observation& seen);
  void note_written(const Observation& seen);
  [[nodiscard]] const Rail* written_rail(Instant now) const;
  [[nodiscard]] Finding written_only(const Rail& rail) const;
  std::optional<Assessment> take_beat(const Observation& seen);
  [[nodiscard]] std::string rail_name(RailId rail) const;
  [[nodiscard]] std::string network_name(std::uint8_t network) const;
  [[nodiscard]] const Network* beating_network() const;
  [[nodiscard]] bool outlived_rails(const Network& network) const;
  [[nodiscard]] Finding heard_elsewhere(const Network& network, std::vector<Evidence> because) const;
  [[nodiscard]] Evidence beats_of(const Network& network) const;
  void note_rail(const Observation& seen);
  void note_phase(const Observation& seen);
  [[nodiscard]] bool proven_elsewhere(const Observation& seen) const;
  [[nodiscard]] bool may_be_partner(const Rail& strange) const;
  [[nodiscard]] bool may_yet_beat() const;
  [[nodiscard]] const Rail* answering_host() const;
  [[nodiscard]] std::string last_answering_rail(RailId otherwise) const;
  [[nodiscard]] Finding alive(const ccm::StatusView& page, std::uint64_t agent_beat, Instant when,
                              const std::string& channel) const;
  std::optional<Finding> judge_page(const Observation& seen);
  [[nodiscard]] Duration timeout_for(const Observation& seen) const;
  std::optional<Finding> judge_agent(const Observation& seen, ccm::BootPhase phase, const std::string& channel);
  // True if the verdict and the consumers' state are unchanged.
  [[nodiscard]] bool goes_on(const Finding& finding) const;
  [[nodiscard]] bool stands(const Finding& finding) const;
  [[nodiscard]] std::string hung_client(const Finding& finding) const;
  std::optional<Assessment> conclude(Instant now, Finding finding);

  WatchLimits limits_;
  Detector rail_;
  Detector ccm_;
  Detector agent_;
  ClientWatch clients_;
  Assessment current_;
  std::optional<Incarnation> last_ccm_;  // from the last readable page, authenticated or not
  std::uint64_t last_ccm_beat_ = 0;
  std::optional<ccm::StatusView> proven_;
  bool other_version_ = false;
  std::optional<Sighting> sighting_;
  std::optional<PhaseStall> stalled_;
  BootId settled_boot_;      // the boot in which the partner's hapaird last had a heartbeat
  Incarnation settled_ccm_;  // the ccmd incarnation at that time
  std::uint64_t agent_run_id_ = 0;
  std::uint64_t agent_beat_ = 0;
  std::array<Rail, ccm::kMaxRails> rails_;
  std::vector<Network> networks_;
};

}  // namespace hapair::heartbeat
