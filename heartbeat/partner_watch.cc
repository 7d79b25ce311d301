#include "heartbeat/partner_watch.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

namespace hapair::heartbeat {
namespace {

// The shortest timeouts, in heartbeat intervals of that link or process. An IP network gets one extra poll; the partner
// sends there at every ccmd heartbeat while the rails are silent.
constexpr int kNetworkBeats = 2;
constexpr int kDiskBeats = 3;
constexpr int kAgentBeats = 3;
// A partner's heartbeat is "unanswered" if the last one that the partner received is older than kOldAnswer. The partner
// is "deaf" once that has lasted for kDeafAfter. The delay allows for one direction recovering before the other.
constexpr Duration kOldAnswer = std::chrono::seconds(1);
constexpr Duration kDeafAfter = std::chrono::seconds(2);

const ccm::ClientView* agent_of(const ccm::StatusView& page) {
  for (const ccm::ClientView& client : page.clients) {
    if (client.name == ccm::kAgentClientName) return &client;
  }
  return nullptr;
}

// The configured name, or else the number.
std::string channel_name(std::string_view kind, std::span<const std::string> names, std::size_t number) {
  if (number >= names.size() || names[number].empty()) return fmt::format("{} {}", kind, number);
  return fmt::format("{} {}", kind, names[number]);
}

// Describes a silence, with the timeout and the usual interval.
std::string standing(const Detector& detector) {
  return fmt::format("has been missing for {:.1f} ms (timeout {:.1f} ms, usual interval {:.1f} ms)",
                     ms_of(detector.silence()), ms_of(detector.limit()), ms_of(detector.mean_arrival()));
}

}  // namespace

std::string PartnerWatch::rail_name(RailId rail) const {
  return channel_name("rail", limits_.rail_names, rail.value());
}

std::string PartnerWatch::network_name(std::uint8_t network) const {
  const std::string& name = network < limits_.network_names.size() ? limits_.network_names.at(network) : "";
  return name.empty() ? fmt::format("network {}", network) : name;
}

std::string_view text_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::unknown:
      return "unknown";
    case Verdict::unproven:
      return "unproven";
    case Verdict::alive:
      return "alive";
    case Verdict::storage_stalled:
      return "storage-stalled";
    case Verdict::agent_hung:
      return "agent-hung";
    case Verdict::hung:
      return "hung";
    case Verdict::rebooted:
      return "rebooted";
    case Verdict::ccm_restarted:
      return "ccm-restarted";
    case Verdict::leaving:
      return "leaving";
    case Verdict::panicked:
      return "panicked";
    case Verdict::ccm_gone:
      return "ccm-gone";
    case Verdict::interconnect_lost:
      return "interconnect-lost";
    case Verdict::unreachable:
      return "unreachable";
  }
  return "unknown";
}

Duration network_floor(const WatchLimits& limits, std::size_t network) {
  const bool disk = limits.network_lags.at(network) != Duration{};
  const Duration pace = limits.network_paces.at(network);
  return std::max(limits.floor, disk ? kDiskBeats * pace : kNetworkBeats * pace + limits.pace);
}

Duration network_ceiling(const WatchLimits& limits, std::size_t network) {
  return std::max(limits.ceiling, network_floor(limits, network));
}

PartnerWatch::PartnerWatch(const WatchLimits& limits)
    : limits_(limits),
      rail_({limits.floor, limits.ceiling, limits.pace}),
      ccm_({limits.floor, limits.ceiling, limits.pace}),
      agent_({limits.agent_floor, limits.ceiling, limits.pace}),
      clients_(limits.agent_floor, limits.pace) {
  for (std::size_t i = 0; i < limits.network_paces.size(); ++i) {
    if (limits.network_paces.at(i) == Duration{}) break;
    // Polls jitter, so subtract a quarter poll. Otherwise the timeout would often be noticed one poll late.
    const Duration floor = std::max(limits.floor, network_floor(limits, i) - limits.pace / 4);
    networks_.push_back({Detector({floor, network_ceiling(limits, i), limits.pace}), limits.network_lags.at(i),
                         std::nullopt, Instant()});
  }
}

void PartnerWatch::widen(int factor) {
  for (Detector* detector : {&rail_, &ccm_, &agent_}) detector->widen(factor);
  for (Network& network : networks_) network.detector.widen(factor);
  clients_.widen(factor);
}

double PartnerWatch::suspicion() const { return std::max({rail_.suspicion(), ccm_.suspicion(), agent_.suspicion()}); }

const Detector* PartnerWatch::network_detector(NetworkId network) const {
  return network.value() < networks_.size() ? &networks_[network.value()].detector : nullptr;
}

std::optional<Assessment> PartnerWatch::observe(const Observation& seen) {
  if (seen.kind == ccm::ObservationKind::beat) return take_beat(seen);
  if (seen.rail.value() >= rails_.size()) return std::nullopt;
  if (seen.kind == ccm::ObservationKind::written) {
    note_written(seen);
    return std::nullopt;  // the failed read was reported before this, and the next poll decides
  }
  const bool page = seen.kind == ccm::ObservationKind::page && seen.page.has_value();
  // Ignore an unauthenticated page while another rail delivers authenticated ones.
  if (page && seen.proof != ccm::PageProof::session && proven_elsewhere(seen)) {
    rails_.at(seen.rail.value()) = {};
    rail_.look(seen.when, true);  // but record that a rail still answers
    return std::nullopt;
  }
  rail_.look(seen.when, page);
  // ccmd polls the networks as often as the rails, and reports their heartbeats separately.
  for (Network& network : networks_) network.detector.look(seen.when, false);
  note_rail(seen);
  if (page) take_page(seen);
  std::optional<Finding> finding = judge(seen);
  if (!finding) return std::nullopt;
  return conclude(seen.when, std::move(*finding));
}

void PartnerWatch::note_rail(const Observation& seen) {
  Rail& rail = rails_.at(seen.rail.value());
  rail.late = !seen.page && seen.when - rail.last_page >= rail_.limit();
  if (seen.kind == ccm::ObservationKind::failed) {
    rail.last_error = seen.error;
    rail.failed_at = seen.when;
    rail.host_answers = ccm::host_answered(seen.error);
    rail.sealed = false;
  }
  if (seen.kind == ccm::ObservationKind::unreadable) {
    if (rail.strange == Instant()) rail.strange_since = seen.when;
    rail.strange = seen.when;
    rail.last_error = ccm::FabricError::none;
    rail.host_answers = false;
  }
  if (seen.kind != ccm::ObservationKind::page || !seen.page) return;
  rail.strange = Instant();
  rail.last_error = ccm::FabricError::none;
  rail.host_answers = false;
  rail.last_page = seen.when;
  rail.sealed = seen.proof == ccm::PageProof::session;
  if (rail.sealed) {
    rail.unsealed = false;
  } else if (!rail.unsealed) {
    rail.unsealed = true;
    rail.unsealed_since = seen.when;
  }
}

void PartnerWatch::note_written(const Observation& seen) {
  Rail& rail = rails_.at(seen.rail.value());
  if (seen.when - rail.written >= rail_.limit()) rail.written_since = seen.when;
  rail.written = seen.when;
}

// A rail over which the partner's writes still arrive, although reads fail.
const PartnerWatch::Rail* PartnerWatch::written_rail(Instant now) const {
  for (const Rail& rail : rails_) {
    if (rail.written > rail_.last_moved() && now - rail.written < rail_.limit()) return &rail;
  }
  return nullptr;
}

PartnerWatch::Finding PartnerWatch::written_only(const Rail& rail) const {
  const RailId number(static_cast<std::uint64_t>(&rail - rails_.data()));
  return {Verdict::interconnect_lost,
          {{rail_.last_moved(), last_answering_rail(number), "last successful read of the partner's status"},
           {rail.written, rail_name(number), "the partner's heartbeats arrive, but its status cannot be read"}},
          false};
}

bool PartnerWatch::proven_elsewhere(const Observation& seen) const {
  for (std::size_t i = 0; i < rails_.size(); ++i) {
    const Rail& rail = rails_.at(i);
    if (i != seen.rail.value() && rail.sealed && seen.when - rail.last_page < rail_.limit()) return true;
  }
  return false;
}

// Feeds a page to the detectors. A restarted process resets its detector. A page older than one already read over
// another rail is ignored.
void PartnerWatch::take_page(const Observation& seen) {
  other_version_ = false;
  const ccm::StatusView& page = *seen.page;
  const bool same_ccm = last_ccm_ == page.incarnation;
  if (!same_ccm) ccm_.reset();
  if (same_ccm && page.ccm_beat < last_ccm_beat_) return;
  const bool ccm_moved = same_ccm && last_ccm_beat_ != page.ccm_beat;
  ccm_.look(seen.when, ccm_moved);

  const ccm::ClientView* agent = agent_of(page);
  if (agent != nullptr && agent->state == ccm::ClientState::registered) {
    if (agent->life != agent_run_id_ || !same_ccm) {
      const Duration floor =
          std::clamp(kAgentBeats * agent->pace, limits_.agent_floor, std::max(limits_.agent_floor, limits_.ceiling));
      agent_.begin({floor, limits_.ceiling, limits_.pace});
      agent_run_id_ = agent->life;
      agent_beat_ = agent->beat;
    }
    agent_.look(seen.when, agent->beat != agent_beat_);
    agent_beat_ = agent->beat;
  }
  last_ccm_ = page.incarnation;
  last_ccm_beat_ = page.ccm_beat;
  if (seen.proof != ccm::PageProof::session) return;
  proven_ = page;
  // A page that has not advanced says nothing about the consumers.
  if (ccm_moved) clients_.look(seen.when, page.clients);
  note_phase(seen);
}

// The authenticated page says how long the partner has been in its phase, so the nodes' clocks are not compared.
void PartnerWatch::note_phase(const Observation& seen) {
  const ccm::StatusView& page = *seen.page;
  sighting_ = Sighting{seen.when, page.boot_id, page.phase};
  const Duration bound = limits_.phase_bounds.at(static_cast<std::size_t>(page.phase));
  if (bound.count() == 0 || page.phase_since <= bound) {
    stalled_.reset();
  } else if (!stalled_ || stalled_->boot_id != page.boot_id || stalled_->phase != page.phase) {
    stalled_ = PhaseStall{page.boot_id, page.phase, page.phase_since, bound};
  }
}

std::optional<PartnerWatch::Finding> PartnerWatch::judge(const Observation& seen) {
  if (seen.kind == ccm::ObservationKind::page && seen.page) return judge_page(seen);
  if (seen.kind == ccm::ObservationKind::unreadable && rail_.silent() && may_be_partner(rails_.at(seen.rail.value()))) {
    other_version_ = seen.other_version;
    const char* const fact = other_version_ ? "the partner runs an incompatible version of hapair"
                                            : "something answers, but not with the partner's status";
    return Finding{Verdict::unproven, {{seen.when, rail_name(seen.rail), fact}}, false};
  }
  return judge_silence(seen);
}

// A peer that answers with invalid pages may be the partner, unless another rail has shown the partner since.
bool PartnerWatch::may_be_partner(const Rail& strange) const {
  return std::ranges::none_of(rails_, [&](const Rail& rail) { return rail.last_page > strange.strange_since; });
}

const PartnerWatch::Rail* PartnerWatch::answering_host() const {
  for (const Rail& rail : rails_) {
    if (rail.host_answers) return &rail;
  }
  return nullptr;
}

// Names the rail that delivered the last page, or `otherwise` if none has.
std::string PartnerWatch::last_answering_rail(RailId otherwise) const {
  const auto newest = std::ranges::max_element(rails_, {}, &Rail::last_page);
  if (newest->last_page == Instant()) return rail_name(otherwise);
  return rail_name(RailId(static_cast<std::uint64_t>(newest - rails_.begin())));
}

std::optional<PartnerWatch::Finding> PartnerWatch::judge_silence(const Observation& seen) {
  const std::string channel = rail_name(seen.rail);
  // Ignore a failure while any rail has a recent page. A rail does not count if the partner's host has since answered
  // on it that ccmd is not running.
  const auto shows_partner = [&](const Rail& rail) {
    return !rail.host_answers && rail.last_page != Instant() && rail_.last_moved() - rail.last_page < rail_.limit();
  };
  if (!rail_.silent() && std::ranges::any_of(rails_, shows_partner)) return std::nullopt;
  // Occasional invalid answers may come from the partner.
  const auto strange = [&](const Rail& rail) {
    return rail.strange != Instant() && seen.when - rail.strange < rail_.limit() && may_be_partner(rail);
  };
  if (std::ranges::any_of(rails_, strange)) return std::nullopt;
  const Rail* const written = written_rail(seen.when);
  // Wait for the shortest timeout, because writes also arrive without successful reads at the start of a handshake.
  if (written != nullptr && seen.when - written->written_since >= limits_.floor) return written_only(*written);
  if (const Rail* rail = answering_host()) {
    const Network* const network = beating_network();
    if (network != nullptr && outlived_rails(*network)) {
      return heard_elsewhere(*network, {});
    }
    const auto number = static_cast<std::uint64_t>(rail - rails_.data());
    return Finding{
        Verdict::ccm_gone,
        {{rail->failed_at, rail_name(RailId(number)),
          fmt::format("the partner's host answers \"{}\": its ccmd is not running", text_of(rail->last_error))}},
        false};
  }
  if (!rail_.silent() || written != nullptr || may_yet_beat()) return std::nullopt;
  const ccm::FabricError last_error = rails_.at(seen.rail.value()).last_error;
  std::vector<Evidence> because;
  because.push_back(
      {rail_.last_moved(), last_answering_rail(seen.rail), "last successful read of the partner's status"});
  because.push_back(
      {seen.when, channel,
       fmt::format("no read has succeeded for {:.1f} ms (timeout {:.1f} ms){}", ms_of(rail_.silence()),
                   ms_of(rail_.limit()),
                   last_error == ccm::FabricError::none ? "" : fmt::format("; last error {}", text_of(last_error)))});
  if (const Network* network = beating_network()) {
    // The last heartbeat may have been in flight when the rails fell silent. Wait for a newer one, or for the network's
    // timeout.
    if (!outlived_rails(*network)) return std::nullopt;
    return heard_elsewhere(*network, std::move(because));
  }
  for (const Network& network : networks_) {
    if (network.last) {
      because.push_back({network.heard, network_name(network.last->network),
                         fmt::format("the heartbeat {}", standing(network.detector))});
    }
  }
  // If any local port still has a carrier, this node is not the one that is cut off.
  bool own_link_down = false;
  for (std::size_t i = 0; i < rails_.size(); ++i) {
    const Rail& rail = rails_.at(i);
    if (rail.last_error == ccm::FabricError::none) continue;
    own_link_down = rail.last_error == ccm::FabricError::link_down;
    if (!own_link_down) break;
  }
  if (own_link_down) because.push_back({seen.when, channel, "this node's own link is down"});
  return Finding{Verdict::unreachable, std::move(because), false, own_link_down};
}

// True if a network has not been heard yet because this node or its ccmd has only just started.
bool PartnerWatch::may_yet_beat() const {
  return std::ranges::any_of(networks_, [](const Network& network) {
    return !network.last && network.detector.silence() < network.detector.limit() + network.lag;
  });
}

// How long a handshake may take before the partner counts as unauthenticated. Packet loss restarts sessions and slows
// them, so an incarnation that was authenticated before keeps its state for longer.
Duration PartnerWatch::timeout_for(const Observation& seen) const {
  const bool known =
      proven_ && proven_->incarnation == seen.page->incarnation && proven_->boot_id == seen.page->boot_id;
  return known && seen.proof == ccm::PageProof::none ? std::max(limits_.floor, limits_.ceiling) : limits_.floor;
}

std::optional<PartnerWatch::Finding> PartnerWatch::judge_page(const Observation& seen) {
  const ccm::StatusView& page = *seen.page;
  const std::string channel = rail_name(seen.rail);
  if (ccm_.silent()) {
    // No verdict that can lead to a takeover while another link has heartbeats.
    const Network* const network = beating_network();
    const Duration younger = network == nullptr ? Duration{} : network->made() - ccm_.last_moved();
    if (younger > limits_.pace) {
      if (younger <= 2 * limits_.pace) return std::nullopt;  // wait for the network's next heartbeat or timeout
      return Finding{
          Verdict::interconnect_lost,
          {{seen.when, channel, "its status is readable, but ccmd's heartbeat " + standing(ccm_)}, beats_of(*network)},
          false};
    }
    return Finding{Verdict::hung,
                   {{ccm_.last_moved(), channel, fmt::format("last heartbeat from ccmd ({})", page.ccm_beat)},
                    {seen.when, channel, "its status is readable, but ccmd's heartbeat " + standing(ccm_)},
                    {seen.when, channel, "hapaird's heartbeat has stopped too"}},
                   false};
  }
  const bool sealed = seen.proof == ccm::PageProof::session;
  if (!sealed && seen.when - rails_.at(seen.rail.value()).unsealed_since < timeout_for(seen)) return std::nullopt;
  // Trust the phase only with the session's MAC. The handshake does not authenticate it.
  const ccm::BootPhase phase = sealed ? page.phase : ccm::BootPhase::unknown;
  if (seen.proof == ccm::PageProof::none) {
    const std::string trouble = ccm::text_of_trouble(page.trouble);
    return Finding{Verdict::unproven,
                   {{seen.when, channel,
                     fmt::format("node {} of pair {} answers, but is not authenticated{}{}", page.node.view(),
                                 page.pair.view(), trouble.empty() ? "" : "; it reports: ", trouble)}},
                   false};
  }
  if (phase == ccm::BootPhase::panicked) {
    return Finding{Verdict::panicked, {{seen.when, channel, "its crash kernel reports phase panicked"}}, false};
  }
  // A shutdown does not finish if hapaird has died or hung while stopping the storage.
  const ccm::ClientView* agent = agent_of(page);
  const bool stuck =
      phase == ccm::BootPhase::storage_stopping && agent != nullptr &&
      (agent->state == ccm::ClientState::gone || (agent->state == ccm::ClientState::registered && agent_.silent()));
  if (phase == ccm::BootPhase::shutting_down || (phase == ccm::BootPhase::storage_stopping && !stuck)) {
    return Finding{Verdict::leaving, {{seen.when, channel, fmt::format("it reports phase {}", text_of(phase))}}, false};
  }
  return judge_agent(seen, phase, channel);
}

// All heartbeats are current, but the storage software's work may have stalled.
PartnerWatch::Finding PartnerWatch::alive(const ccm::StatusView& page, std::uint64_t agent_beat, Instant when,
                                          const std::string& channel) const {
  const WatchedClient* const client = clients_.stalled();
  Finding finding{client == nullptr ? Verdict::alive : Verdict::storage_stalled, {}, false};
  if (goes_on(finding)) return finding;  // avoids formatting the evidence at every poll
  if (client != nullptr) {
    finding.because.push_back(
        {client->work->last_moved(), channel,
         fmt::format("last I/O progress of consumer {}: {} done", client->name, client->completed)});
  }
  finding.because.push_back(
      {when, channel, fmt::format("all heartbeats are current (ccmd {}, hapaird {})", page.ccm_beat, agent_beat)});
  if (client != nullptr) {
    finding.because.push_back(
        {when, channel,
         fmt::format(
             "I/O of consumer {} has been stalled for {:.0f} ms (timeout {:.0f} ms): {} outstanding, none completed",
             client->name, ms_of(client->work->silence()), ms_of(client->work_limit), client->outstanding)});
  }
  return finding;
}

std::optional<PartnerWatch::Finding> PartnerWatch::judge_agent(const Observation& seen, ccm::BootPhase phase,
                                                               const std::string& channel) {
  const ccm::StatusView& page = *seen.page;
  const ccm::ClientView* agent = agent_of(page);
  const bool registered = agent != nullptr && agent->state == ccm::ClientState::registered;
  const bool beating = registered && !agent_.silent() && agent_.arrivals() > 0;
  if (beating) {
    settled_boot_ = page.boot_id;
    settled_ccm_ = page.incarnation;
    return alive(page, agent->beat, seen.when, channel);
  }
  const bool new_boot = settled_boot_.known() && page.boot_id != settled_boot_;
  // An unknown phase does not count as earlier than storage-active.
  const bool before_active = phase != ccm::BootPhase::unknown && phase < ccm::BootPhase::storage_active;
  if (new_boot && before_active) {
    return Finding{Verdict::rebooted,
                   {{seen.when, channel,
                     fmt::format("new boot ID {} (was {}) in phase {}; it serves no pool", page.boot_id.text(),
                                 settled_boot_.text(), text_of(phase))}},
                   false};
  }
  const bool new_ccm = settled_ccm_.value() != 0 && page.incarnation != settled_ccm_;
  if (new_ccm && !new_boot && agent == nullptr) {
    return Finding{Verdict::ccm_restarted,
                   {{seen.when, channel,
                     fmt::format("its ccmd restarted (incarnation {}) without a reboot", page.incarnation.value())}},
                   false};
  }
  const bool boots = phase == ccm::BootPhase::early || phase == ccm::BootPhase::root;
  if (agent == nullptr && boots && !settled_boot_.known()) {
    // There is no earlier boot ID to compare with, but a ccmd that restarts on a running node never publishes so early
    // a phase.
    return Finding{Verdict::rebooted,
                   {{seen.when, channel,
                     fmt::format("boot ID {} in phase {}; hapaird has not started, so it serves no pool",
                                 page.boot_id.text(), text_of(phase))}},
                   false};
  }
  if (agent == nullptr) {
    return Finding{
        Verdict::agent_hung, {{seen.when, channel, "its ccmd is running, but hapaird has not registered"}}, false};
  }
  if (agent->state == ccm::ClientState::gone) {
    return Finding{
        Verdict::agent_hung, {{seen.when, channel, "its ccmd reports that the hapaird process is gone"}}, false};
  }
  if (agent->state == ccm::ClientState::left) {
    return Finding{Verdict::agent_hung, {{seen.when, channel, "its ccmd reports that hapaird stopped cleanly"}}, true};
  }
  if (!agent_.silent()) return std::nullopt;  // hapaird has just registered, and its first heartbeat is due
  return Finding{Verdict::agent_hung,
                 {{agent_.last_moved(), channel, fmt::format("last heartbeat from hapaird ({})", agent->beat)},
                  {seen.when, channel, "ccmd's heartbeat is current, but hapaird's " + standing(agent_)}},
                 false};
}

std::optional<Assessment> PartnerWatch::take_beat(const Observation& seen) {
  if (!seen.beat || seen.network.value() >= networks_.size()) return std::nullopt;
  Network& network = networks_[seen.network.value()];
  if (!network.last) network.detector.reset();  // the wait for the first heartbeat is not an interval
  if (seen.beat->held < kOldAnswer + 2 * network.lag) {
    network.unanswered_since.reset();
  } else if (!network.unanswered_since || seen.when - network.heard > kOldAnswer) {
    network.unanswered_since = seen.when;
  }
  network.detector.look(seen.when, true, network.lost_before(*seen.beat));
  network.last = seen.beat;
  network.heard = seen.when;
  if (current_.verdict != Verdict::unreachable || !outlived_rails(network)) return std::nullopt;
  return conclude(seen.when, {Verdict::interconnect_lost, {beats_of(network)}, false});
}

// A disk holds one heartbeat, so an overwritten one does not count as lost.
std::uint64_t PartnerWatch::Network::lost_before(const ccm::BeatView& beat) const {
  const bool numbered = lag == Duration{} && last && last->incarnation == beat.incarnation;
  return numbered && beat.sequence > last->sequence ? beat.sequence - last->sequence - 1 : 0;
}

// True if the network's last heartbeat was created after the rails fell silent, allowing for its lag. A disk that has
// paused delivers older ones, which their counter gives away.
bool PartnerWatch::outlived_rails(const Network& network) const {
  const bool seen_on_rail = network.lag != Duration{} && proven_ && proven_->incarnation == network.last->incarnation &&
                            network.last->news.ccm_beat <= proven_->ccm_beat;
  return !seen_on_rail && network.made() - rail_.last_moved() > 2 * limits_.pace;
}

// The live network with the newest heartbeat.
const PartnerWatch::Network* PartnerWatch::beating_network() const {
  const Network* found = nullptr;
  for (const Network& network : networks_) {
    const bool beats = network.last && !network.detector.silent();
    if (beats && (found == nullptr || network.made() > found->made())) found = &network;
  }
  return found;
}

PartnerWatch::Finding PartnerWatch::heard_elsewhere(const Network& network, std::vector<Evidence> because) const {
  Finding finding{Verdict::interconnect_lost, std::move(because)};
  finding.because.push_back(beats_of(network));
  Instant last_heard;
  for (const Network& each : networks_) {
    if (!each.last) continue;
    const bool deaf = each.unanswered_since && each.heard - *each.unanswered_since >= kDeafAfter;
    if (!deaf && !each.detector.silent()) return finding;
    last_heard = std::max(last_heard, each.heard - each.last->held);
  }
  finding.deaf_since = std::max(last_heard, rail_.last_moved());
  finding.because.push_back(
      {network.heard, network_name(network.last->network),
       fmt::format("the partner has not heard this node for {:.0f} ms", ms_of(network.heard - *finding.deaf_since))});
  return finding;
}

Evidence PartnerWatch::beats_of(const Network& network) const {
  const ccm::BeatView& beat = *network.last;
  return {network.heard, network_name(beat.network),
          fmt::format("the partner's heartbeats arrive here (ccmd {}, hapaird {} {}), in phase {}", beat.news.ccm_beat,
                      beat.news.agent_beat, ccm::text_of(beat.news.agent_state), ccm::text_of(beat.news.phase))};
}

std::optional<Assessment> PartnerWatch::own_ccm_lost(Instant now, std::string why) {
  rail_.reset();
  ccm_.reset();
  agent_.reset();
  clients_.reset();
  last_ccm_.reset();
  rails_ = {};
  for (Network& network : networks_) {
    network.detector.reset();
    network.last.reset();
  }
  return conclude(now, {Verdict::unknown, {{now, "own CCM", std::move(why)}}, false});
}

bool PartnerWatch::stands(const Finding& finding) const {
  return finding.verdict == current_.verdict && finding.agent_left == current_.agent_left &&
         finding.own_link_down == current_.own_link_down &&
         finding.deaf_since.has_value() == current_.deaf_since.has_value();
}

// While the partner is not seen running, the state of its consumers is unknown.
std::string PartnerWatch::hung_client(const Finding& finding) const {
  return answers(finding.verdict) ? clients_.hung(current_.hung_client) : current_.hung_client;
}

bool PartnerWatch::goes_on(const Finding& finding) const {
  const bool same_stall =
      stalled_.has_value() == current_.stalled.has_value() &&
      (!stalled_ || (stalled_->boot_id == current_.stalled->boot_id && stalled_->phase == current_.stalled->phase));
  return stands(finding) && same_stall && hung_client(finding) == current_.hung_client;
}

std::optional<Assessment> PartnerWatch::conclude(Instant now, Finding finding) {
  if (goes_on(finding)) return std::nullopt;
  if (stalled_) {
    finding.because.push_back(
        {now, "phase",
         fmt::format("it has been stalled in phase {} for {:.0f} s (timeout {:g} s)", text_of(stalled_->phase),
                     ms_of(stalled_->in_phase) / 1000, ms_of(stalled_->bound) / 1000)});
  }
  // An unchanged verdict keeps its start time.
  const Instant since = stands(finding) ? current_.since : now;
  std::string hung = hung_client(finding);
  current_ = {finding.verdict,
              since,
              std::move(finding.because),
              finding.agent_left,
              finding.own_link_down,
              finding.deaf_since,
              stalled_,
              std::move(hung)};
  return current_;
}

}  // namespace hapair::heartbeat
