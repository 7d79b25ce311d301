#include "ccm/daemon/ccm.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/base/say.h"
#include "ccm/link/fabrics.h"

namespace hapair::ccm {
namespace {

std::uint64_t ns_between(Instant from, Instant to) {
  return to > from ? static_cast<std::uint64_t>((to - from).count()) : 0;
}

HandshakeIdentity handshake_identity(const CcmIdentity& identity) {
  return {identity.config.pair, identity.config.node, identity.config.partner, identity.incarnation, identity.boot_id};
}

std::uint32_t us_of(Duration pace) {
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::microseconds>(pace).count());
}

RailOffer offer_of(const RailConfig& rail) {
  if (rail.fabric == FabricKind::shm) return RailOffer::local;
  if (rail.fabric == FabricKind::verbs) return RailOffer::challenge;
  return rail.encrypt_ports ? RailOffer::encryption : RailOffer::waiver;
}

}  // namespace

Ccm::Ccm(const CcmIdentity& identity, std::span<Fabric* const> fabrics, std::vector<Network> networks,
         PortCarrier& ports, WatchdogKeeper& watchdog, const SysrqTrigger& sysrq, Random& random, PhaseRecord phase,
         const Clock& clock)
    : config_(identity.config),
      trouble_(identity.trouble),
      clock_(&clock),
      phase_(std::move(phase)),
      ports_(config_.node, config_.partner, identity.incarnation, config_.port_memory_bytes, ports),
      watchdog_(&watchdog),
      poison_(config_, clock, identity.incarnation, watchdog, sysrq),
      clients_(identity.incarnation, random, *this, ports_, watchdog),
      networks_(std::move(networks)),
      grid_(clock.now(), config_.pace, config_.node.view() < config_.partner.view()) {
  ports_.set_clients(clients_);
  for (std::size_t i = 0; i < config_.rails.size(); ++i) ports_.offer(RailId(i), offer_of(config_.rails[i]));
  clients_.on_reload_keys([this] { return reload_keys(); });
  HAPAIR_CHECK(fabrics.size() == config_.rails.size(), "every rail has its fabric");
  rails_.reserve(fabrics.size());
  for (std::size_t i = 0; i < fabrics.size(); ++i) {
    Rail& rail =
        rails_.emplace_back(RailId(i), config_.rails[i].name, handshake_identity(identity),
                            HandshakeSettings{config_.pace, config_.operation_deadline,
                                              stall_timeout_of(config_.rails[i]), setup_timeout_of(config_.rails[i])},
                            identity.keys, *fabrics[i], random);
    StatusPageLayout& page = rail.page();
    put_name(page.pair, config_.pair.view());
    put_name(page.node, config_.node.view());
    page.incarnation = identity.incarnation.value();
    page.boot_id = identity.boot_id.bytes;
    page.pace_us = us_of(config_.pace);
  }
  self_.incarnation = identity.incarnation.value();
  self_.boot_id = identity.boot_id.bytes;
  self_.pace_us = us_of(config_.pace);
  self_.rail_count = static_cast<std::uint8_t>(rails_.size());
  self_.network_count = static_cast<std::uint8_t>(networks_.size());
}

std::expected<void, std::string> Ccm::open(int epoll) {
  if (auto opened = clients_.open(config_.ccm_socket(), epoll); !opened) return opened;
  for (Rail& rail : rails_) rail.set_observations(clients_.observations());
  return {};
}

void Ccm::woken_by(int fd, Instant now) {
  for (const Rail& rail : rails_) partner_polls_ |= rail.hears_partner_at(fd, now);
}

Instant Ccm::turn(Instant now) {
  if (std::exchange(partner_polls_, false)) grid_.partner_polls(now);
  // Advance the heartbeat before the rails answer the partner, so that the partner reads the new value.
  const bool beats = grid_.take(now);
  if (beats) {
    ++beat_;
    publish(now);
    clients_.take_fed_until();
    watchdog_->turn();
    for (Network& network : networks_) {
      network.take(now, grid_.late(), clients_.observations());
      if (!network.take_other_version()) continue;
      for (Rail& rail : rails_) rail.note_other_version(now);
    }
  }
  // Each rail publishes an observation at every heartbeat, even an empty one. That also wakes clients for earlier
  // network observations.
  bool told = false;
  bool news = false;
  for (Rail& rail : rails_) {
    rail.turn(now, beats, grid_.late());
    if (const auto page = rail.sealed_page(); !page.empty()) clients_.board().take_partner_page(now, page);
    const RailUpdate last = rail.take_updates();
    told |= last != RailUpdate::none;
    news |= last == RailUpdate::some;
    if (const auto look = rail.take_look()) grid_.partner_polled(*look);
  }
  if (beats) {
    const BeatNews own = this->news();
    // While any rail is silent, send at every ccmd heartbeat, so that a network with a long interval is heard in time.
    // The partner sees the same failure and does likewise.
    const bool at_once = !std::ranges::all_of(rails_, &Rail::shows_partner);
    const StatusPageLayout& page = rails_.front().page();
    for (Network& network : networks_) network.beat(now, own, page, at_once);
  }
  if (poison_.turn(now, rails_, clients_.agent_poison_state())) publish(now);
  ports_.take_rails(rails_);
  if (ports_.turn(now, rails_)) publish(now);
  if (beats) {
    measure_beat(now);
    publish_self();
    clients_.update_board(now, self_.handshake == static_cast<std::uint8_t>(HandshakeState::connected));
  }
  for (Rail& rail : rails_) rail.rest(grid_.in_step());
  if (told) clients_.wake_clients(now, config_.pace, news);
  Instant next = grid_.next();
  if (const auto wake = ports_.next_wake()) next = std::min(next, *wake);
  for (const Rail& rail : rails_) {
    if (const auto wake = rail.next_wake()) next = std::min(next, *wake);
  }
  return next;
}

// Publishes the part of the page that is common to all rails.
void Ccm::publish(Instant now) {
  const bool unusable = std::ranges::any_of(rails_, [](const Rail& rail) { return rail.unusable(); });
  const auto trouble = static_cast<std::uint8_t>(trouble_ | clients_.agent_trouble() | (unusable ? kTroubleRail : 0));
  self_.trouble = trouble;
  for (Rail& rail : rails_) {
    StatusPageLayout& page = rail.page();
    page.ccm_beat = beat_;
    page.phase = static_cast<std::uint8_t>(phase_.phase());
    page.trouble = trouble;
    page.phase_since_ms = ns_between(phase_.since(), now) / 1'000'000;
    clients_.copy_to(page);
    page.session = ports_.block();
    page.poison = poison_.answer();
    rail.publish(now);
  }
}

void Ccm::measure_beat(Instant now) {
  if (!cost_.due(now)) return;
  cost_.take(now, own_processor_time());
  self_.beat_cost_ppm = cost_.share_ppm();
  self_.beat_cost_ns = static_cast<std::uint64_t>(cost_.used().count());
}

void Ccm::publish_self() {
  self_.beat = beat_;
  self_.phase = static_cast<std::uint8_t>(phase_.phase());
  self_.handshake = static_cast<std::uint8_t>(HandshakeState::searching);
  self_.refused_key = self_.refused_identity = self_.refused_layout = self_.refused_stale = self_.refused_malformed = 0;
  const auto progress = [](std::uint8_t state) {
    // Rank the handshake states for reporting: `refused` is above `searching` and below every state that shows
    // progress.
    return state == static_cast<std::uint8_t>(HandshakeState::refused) ? 1 : 2 * int{state};
  };
  for (std::size_t i = 0; i < rails_.size(); ++i) {
    const Rail& rail = rails_[i];
    self_.rails[i] = rail.self();
    if (progress(rail.self().handshake) > progress(self_.handshake)) self_.handshake = rail.self().handshake;
    const RefusalCounters& refused = rail.handshake().refused();
    self_.refused_key += refused.key;
    self_.refused_identity += refused.identity;
    self_.refused_layout += refused.layout;
    self_.refused_stale += refused.stale;
    self_.refused_malformed += refused.malformed;
    if (!refused.foreign_node.empty()) {
      put_name(self_.refused_pair, refused.foreign_pair.view());
      put_name(self_.refused_node, refused.foreign_node.view());
    }
    if (refused.foreign_layouts.max != 0) {
      self_.refused_layout_min = refused.foreign_layouts.min;
      self_.refused_layout_max = refused.foreign_layouts.max;
    }
  }
  for (std::size_t i = 0; i < networks_.size(); ++i) self_.networks[i] = networks_[i].self();
  ports_.show(self_);
  self_.clients = rails_.front().page().clients;
  self_.watchdog = watchdog_->self();
  self_.poison = poison_.self();
  clients_.observations().write_self(self_);
}

// The content that is common to all network heartbeats.
BeatNews Ccm::news() {
  BeatNews news{.phase = phase_.phase(), .ccm_beat = beat_};
  for (const ClientSlotLayout& client : rails_.front().page().clients) {
    if (name_in(client.name) != kAgentClientName) continue;
    news.agent_state = static_cast<ClientState>(client.state);
    news.agent_beat = client.beat;
    news.agent_life = client.life;
  }
  return news;
}

ClientRefusal Ccm::set_phase(BootPhase phase) {
  if (!phase_.allows(phase)) return ClientRefusal::phase_backward;
  const Instant now = clock_->now();
  if (const auto written = phase_.set(phase, now); !written) {
    say(4, "the boot phase is published, but could not be saved for a restart of ccmd: " + written.error());
  }
  publish(now);
  return ClientRefusal::none;
}

ClientRefusal Ccm::reload_keys() {
  const auto keys = load_keys(config_.key_file);
  if (!keys) {
    say(4, "ccmd keeps its keys: " + keys.error());
    return ClientRefusal::key_file;
  }
  trouble_ &= static_cast<std::uint8_t>(~kTroubleNoKey);
  for (Rail& rail : rails_) rail.set_keys(clock_->now(), keys->link());
  for (Network& network : networks_) network.set_keys(keys->link());
  return ClientRefusal::none;
}

void Ccm::end_watchdog() {
  clients_.take_fed_until();
  watchdog_->end();
}

void Ccm::withdraw() {
  for (Rail& rail : rails_) rail.withdraw(clock_->now());
}

}  // namespace hapair::ccm
