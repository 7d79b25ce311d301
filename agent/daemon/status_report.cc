#include "agent/daemon/status_report.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <utility>

#include "agent/base/os/printable.h"
#include "agent/config/pacemaker_config.h"
#include "agent/config/recommended_setup.h"
#include "agent/config/uncovered.h"
#include "agent/core/model/hold_cause.h"
#include "agent/daemon/partner_problem.h"
#include "agent/types/job/job_record.h"
#include "agent/types/job/job_type.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/version/version.h"
#include "ccm/wire/mailbox_disk.h"

namespace hapair::agent {

namespace {

// The state of the partner's hapaird, as its ccmd reports it.
std::string agent_state_text(const ccm::StatusView& page, bool silent) {
  for (const ccm::ClientView& client : page.clients) {
    if (client.name != ccm::kAgentClientName) continue;
    if (client.state == ccm::ClientState::registered) return silent ? "silent" : "alive";
    return std::string(ccm::text_of(client.state));
  }
  return {};
}

template <class Channel, class Status>
void describe_round_trips(const Channel& channel, Status& out) {
  out.set_round_trip_ns(channel.round_trip_ns);
  out.set_round_trip_min_ns(channel.round_trip_min_ns);
  out.set_round_trip_mean_ns(channel.round_trip_mean_ns);
  out.set_round_trip_max_ns(channel.round_trip_max_ns);
}

template <class Status>
void describe_times(const BeatTimes::Channel& times, Status& out) {
  *out.mutable_round_trips() = times.round_trips;
  *out.mutable_intervals() = times.intervals;
}

std::uint64_t us_of(Duration duration) { return static_cast<std::uint64_t>(duration / std::chrono::microseconds(1)); }

void describe_limit(std::string what, const heartbeat::Detector& detector, control::v1::Limit& out) {
  out.set_what(std::move(what));
  out.set_limit_us(us_of(detector.limit()));
  out.set_silence_us(us_of(detector.silence()));
  out.set_mean_arrival_us(us_of(detector.mean_arrival()));
  out.set_forgiven(detector.forgiven());
  out.set_suspicion(detector.suspicion());
  out.set_why(std::string(heartbeat::text_of(detector.limit_reason())));
}

void describe_watchdog(const ccm::WatchdogSelfLayout& watchdog, control::v1::CcmStatus& ccm) {
  const auto state = static_cast<ccm::WatchdogState>(watchdog.state);
  if (state == ccm::WatchdogState::none) return;
  control::v1::WatchdogStatus& out = *ccm.mutable_watchdog();
  out.set_device(std::string(ccm::name_in(watchdog.device)));
  out.set_state(std::string(ccm::text_of(state)));
  out.set_problem(ccm::problem_of(watchdog));
  out.set_timeout_ms(watchdog.timeout_ms);
  out.set_fed_until_ns(watchdog.fed_until_ns);
  out.set_fed_for(printable_line(std::string(ccm::name_in(watchdog.fed_for))));
  out.set_feeds(watchdog.feeds);
  out.set_container(static_cast<ccm::WatchdogKind>(watchdog.kind) == ccm::WatchdogKind::container);
}

void describe_jumps(heartbeat::ClockJump kind, const heartbeat::ClockJumps& jumps, control::v1::LocalHealth& health) {
  if (jumps.count == 0) return;
  control::v1::ClockJumps& out = *health.add_clock_jumps();
  out.set_kind(std::string(heartbeat::text_of(kind)));
  out.set_count(jumps.count);
  out.set_last_ns(ns_of(jumps.seen));
  out.set_by_ns(jumps.by.count());
}

void describe_network(const ccm::NetworkSelfLayout& network, const ccm::NetworkConfig& config, Instant now,
                      control::v1::NetworkStatus& out) {
  out.set_name(std::string(ccm::name_in(network.name)));
  const std::string address(ccm::name_in(network.address));  // ccmd truncates a long device name
  out.set_address(config.device.starts_with(address) && !address.empty() ? config.device : address);
  out.set_state(std::string(ccm::text_of(ccm::state_of(network, now))));
  out.set_is_disk(network.is_disk != 0);
  if (network.disk_error != 0) {
    out.set_send_error(std::string(ccm::text_of(static_cast<ccm::DiskError>(network.disk_error - 1))) +
                       "; to prepare it for this pair, run: hapair mailbox init " + config.device +
                       std::string(init_option(static_cast<ccm::DiskError>(network.disk_error - 1))));
  } else if (network.send_errno != 0) {
    out.set_send_error(std::strerror(network.send_errno));
  }
  out.set_pace_us(network.pace_us);
  out.set_sent(network.sent);
  out.set_heard(network.heard);
  out.set_lost(network.lost);
  for (std::size_t kind = 0; kind < network.refused.size(); ++kind) {
    if (network.refused[kind] == 0) continue;
    (*out.mutable_refused())[std::string(ccm::text_of(static_cast<ccm::BeatRefusal>(kind)))] = network.refused[kind];
  }
  for (std::size_t kind = 0; kind < network.notices_refused.size(); ++kind) {
    if (network.notices_refused[kind] == 0) continue;
    (*out.mutable_notices_refused())[std::string(ccm::text_of(static_cast<ccm::NoticeRefusal>(kind)))] =
        network.notices_refused[kind];
  }
  describe_round_trips(network, out);
  out.set_mean_arrival_ns(network.mean_arrival_ns);
  out.set_heard_at_ns(network.heard_at_ns);
  if (const std::string_view node = ccm::name_in(network.foreign_node); !node.empty()) {
    out.set_foreign(fmt::format("node {} of pair {}", node, ccm::name_in(network.foreign_pair)));
  }
}

control::v1::JobStatus describe_job(const PoolConfig& pool, const ResourceConfig& resource, bool started) {
  control::v1::JobStatus status;
  status.set_timer(resource.parameter("timer"));
  const std::string instance = job::instance_of(pool.name.text(), resource.name);
  if (const auto record = started ? job::current_record(instance) : std::nullopt) {
    std::error_code ignored;
    status.set_last_success_wall_us(record->succeeded_s * 1'000'000);
    status.set_running(std::filesystem::is_symlink(job::JobFiles(instance).running, ignored));
  }
  return status;
}

}  // namespace

void describe_ccm(const PartnerLink& link, const AgentConfig& config, const std::string& ccm_problem, Instant now,
                  control::v1::StatusReply& reply) {
  control::v1::CcmStatus& ccm = *reply.mutable_ccm();
  const auto self = link.own_ccm();
  ccm.set_running(ccm_problem.empty() && self.has_value());
  ccm.set_problem(ccm_problem);
  if (const auto note = ccm::read_early_boot_note(config.pair.run_dir)) {
    for (const std::string& problem : note->problems) ccm.add_early_boot_problems(printable_line(problem));
  }
  if (!self) return;
  ccm.set_version(printable_line(link.ccm_version()));
  ccm.set_refused_config((self->trouble & ccm::kTroubleCcmConfig) != 0);
  ccm.set_incarnation(self->incarnation);
  ccm.set_boot_id(BootId{self->boot_id}.text());
  ccm.set_phase(std::string(ccm::text_of(static_cast<ccm::BootPhase>(self->phase))));
  ccm.set_handshake(std::string(ccm::text_of(static_cast<ccm::HandshakeState>(self->handshake))));
  for (std::size_t i = 0; i < std::min<std::size_t>(self->rail_count, self->rails.size()); ++i) {
    const ccm::RailSelfLayout& rail = self->rails[i];
    control::v1::RailStatus& out = *ccm.add_rails();
    out.set_name(std::string(ccm::name_in(rail.name)));
    out.set_fabric(std::string(ccm::name_in(rail.fabric)));
    out.set_handshake(std::string(ccm::text_of(static_cast<ccm::HandshakeState>(rail.handshake))));
    out.set_since_ns(rail.since_ns);
    out.set_connected_in_us(rail.connected_in_us);
    out.set_sessions(rail.sessions);
    out.set_reads(rail.reads);
    out.set_writes(rail.writes);
    out.set_errors(rail.errors);
    out.set_last_error(std::string(ccm::text_of(static_cast<ccm::FabricError>(rail.last_error))));
    describe_round_trips(rail, out);
    describe_times(link.beat_times().rail(i), out);
    out.set_unanswered(rail.unanswered);
    out.set_turned_away(rail.turned_away + rail.ports_turned_away);
    out.set_late(static_cast<ccm::HandshakeState>(rail.handshake) == ccm::HandshakeState::connected &&
                 link.watch().rail_late(RailId(i)));
    out.set_one_way(ccm::is_one_way(rail, now));
  }
  for (std::size_t i = 0; i < std::min<std::size_t>(self->network_count, config.pair.networks.size()); ++i) {
    control::v1::NetworkStatus& network = *ccm.add_networks();
    describe_network(self->networks.at(i), config.pair.networks[i], now, network);
    describe_times(link.beat_times().network(i), network);
  }
  describe_watchdog(self->watchdog, ccm);
  ccm.set_beat_cost_ns(self->beat_cost_ns);
  ccm.set_refused_key(self->refused_key);
  ccm.set_refused_identity(self->refused_identity);
  ccm.set_refused_layout(self->refused_layout);
  ccm.set_refused_stale(self->refused_stale);
  ccm.set_refused_malformed(self->refused_malformed);
}

void describe_local_health(const heartbeat::Strain& strain, const heartbeat::ClockWatch& clocks,
                           control::v1::StatusReply& reply) {
  reply.mutable_local_health()->set_cause(std::string(heartbeat::text_of(strain.cause)));
  reply.mutable_local_health()->set_factor(static_cast<std::uint32_t>(strain.factor));
  reply.mutable_local_health()->set_fact(strain.fact);
  for (const heartbeat::ClockJump kind : {heartbeat::ClockJump::wall_clock_set, heartbeat::ClockJump::suspended}) {
    describe_jumps(kind, clocks.jumps(kind), *reply.mutable_local_health());
  }
}

void describe_partner(const Engine& engine, const PartnerLink& link, const AgentConfig& config,
                      control::v1::StatusReply& reply) {
  control::v1::PartnerStatus& partner = *reply.mutable_partner_status();
  const heartbeat::Assessment& assessment = engine.assessment();
  const heartbeat::PartnerWatch& watch = link.watch();
  partner.set_verdict(std::string(heartbeat::text_of(assessment.verdict)));
  partner.set_since_ns(ns_of(assessment.since));
  partner.set_known_down(engine.partner_known_down());
  partner.set_life_evidence(std::string(engine.partner_life_evidence()));
  for (const heartbeat::Evidence& evidence : assessment.because) {
    control::v1::Evidence& out = *partner.add_because();
    out.set_when_ns(ns_of(evidence.when));
    out.set_channel(evidence.channel);
    out.set_fact(evidence.fact);
  }
  if (const auto self = link.own_ccm()) {
    partner.set_version(printable_line(std::string(ccm::name_in(self->partner_software))));
  }
  partner.set_problem(partner_problem(watch));
  partner.set_suspicion(watch.suspicion());
  describe_limit("rails", watch.rail_detector(), *partner.add_limits());
  describe_limit("CCM", watch.ccm_detector(), *partner.add_limits());
  describe_limit("agent", watch.agent_detector(), *partner.add_limits());
  for (std::size_t i = 0; i < config.pair.networks.size(); ++i) {
    if (const heartbeat::Detector* detector = watch.network_detector(NetworkId(i))) {
      describe_limit(config.pair.networks[i].title(), *detector, *partner.add_limits());
    }
  }
  for (const heartbeat::WatchedClient& client : watch.clients().clients()) {
    control::v1::PartnerClient& out = *partner.add_clients();
    out.set_name(printable_line(client.name));
    out.set_beats(!client.hung());
    out.set_stalled(client.stalled);
    if (!client.work) continue;
    out.set_tells_progress(true);
    out.set_completed(client.completed);
    out.set_outstanding(client.outstanding);
    out.set_stands_us(us_of(client.work->silence()));
    out.set_limit_us(us_of(client.work_limit));
  }
  if (const auto& page = watch.proven_page()) {
    partner.set_phase(std::string(ccm::text_of(page->phase)));
    partner.set_boot_id(page->boot_id.text());
    partner.set_incarnation(page->incarnation.value());
    partner.set_agent(agent_state_text(*page, watch.agent_detector().silent()));
  }
  partner.set_too_old(engine.partner_too_old());
  if (const auto& view = engine.partner()) {
    partner.set_node_state(std::string(text_of(view->node_state)));
    reply.set_configuration_differs(view->config_hash != engine.config().shared_config_hash);
  }
}

void describe_pools(const Engine& engine, const std::vector<PoolConfig>& pools, const ConnectionMirror& connections,
                    control::v1::StatusReply& reply) {
  for (PoolIndex i = 0; i < pools.size(); ++i) {
    const PoolConfig& config = pools[i];
    const PoolReport report = engine.pool_report(i);
    control::v1::PoolStatus& pool = *reply.add_pools();
    pool.set_name(config.name.text());
    pool.set_home(config.home.text());
    pool.set_owner(report.owner.text());
    pool.set_epoch(report.epoch.value());
    pool.set_claim(report.claim.value());
    pool.set_state(std::string(text_of(report.state)));
    pool.set_reason(report.reason);
    if (report.partner_state) pool.set_partner_state(std::string(text_of(*report.partner_state)));
    pool.set_since_ns(ns_of(report.since));
    pool.set_failed_here(report.failed_here);
    pool.set_failure(report.failure);
    if (report.retry_due) pool.set_retry_due_ns(ns_of(*report.retry_due));
    pool.set_network_problem(report.network_problem);
    pool.set_giveback_limit_reached(report.giveback_limit_reached);
    if (report.giveback_due) pool.set_giveback_due_ns(ns_of(*report.giveback_due));
    pool.set_leased(report.leased);
    if (report.lease_over) pool.set_lease_over_ns(ns_of(*report.lease_over));
    pool.set_armed(report.armed);
    pool.set_ordered(report.ordered);
    pool.set_may_be_held(report.may_be_held);
    pool.set_highest_epoch(report.highest.value());
    if (report.expiry) pool.set_expiry_ns(ns_of(*report.expiry));
    pool.set_stopped(report.stopped);
    pool.set_maintenance(report.maintenance);
    pool.set_pinned_to(report.pinned_to.text());
    pool.set_settings_stored(report.directive_stored);
    pool.set_configuration_differs(report.differs);
    pool.set_failed_on_partner(report.partner_state && engine.partner()->pools[i].failed_there);
    pool.set_storage_holder(report.holder);
    pool.set_checking_storage(report.checking_storage);
    pool.set_in_use_on_partner(report.in_use_on_partner);
    pool.set_may_run_on_partner(report.may_run_on_partner);
    for (std::size_t r = 0; r < config.resources.size(); ++r) {
      const ResourceStatus& status = engine.sequence(i).status(r);
      control::v1::ResourceStatus& resource = *pool.add_resources();
      resource.set_name(config.resources[r].name);
      resource.set_type(config.resources[r].type);
      resource.set_state(std::string(text_of(status.state)));
      resource.set_since_ns(ns_of(status.since));
      if (status.busy) resource.set_busy(std::string(text_of(*status.busy)));
      if (status.state != ResourceState::unknown) {
        resource.set_last_result(std::string(text_of(status.last.outcome)));
        resource.set_last_reason(status.last.reason);
      }
      resource.set_restarts(static_cast<std::uint32_t>(status.restarts_used));
      resource.set_unusable(status.unusable);
      resource.set_stray(status.stray);
      resource.set_unmonitored(config.resources[r].monitor_interval == Duration{} || !engine.sequence(i).watched());
      resource.set_connections(static_cast<std::uint32_t>(connections.count(config.resources[r])));
      const bool succeeded = status.last.outcome == ActionOutcome::succeeded;
      *(succeeded ? resource.mutable_warning() : resource.mutable_last_output()) = status.last.output;
      if (config.resources[r].type == kJobType)
        *resource.mutable_job() = describe_job(config, config.resources[r], status.state == ResourceState::running);
    }
  }
}

void describe_node(const Engine& engine, const AgentConfig& config, Instant now, control::v1::StatusReply& reply) {
  reply.set_now_ns(ns_of(now));
  reply.set_node(config.pair.node.text());
  reply.set_partner(config.pair.partner.text());
  reply.set_pair(config.pair.pair.text());
  reply.set_version(version());
  reply.set_build(build_id());
  const NodeReason reason = engine.node_reason();
  reply.set_state(std::string(text_of(engine.node_state())));
  reply.set_reason(reason.why);
  reply.set_to_do(reason.to_do);
  for (const FenceDeviceConfig& device : config.fencing.devices) reply.add_fence_devices(device.name);
  reply.set_silence_timeout_ns(std::max(config.takeover.silence, config.takeover.hold).count());
  reply.set_longest_silence_ns(engine.longest_silence().count());
  if (engine.config().policy.fences) reply.set_tie_break_delay_ns(engine.tie_break_delay().count());
  if (const auto left = engine.fences_left(now)) reply.set_fences_left(*left);
  if (const auto& last = engine.last_fence()) {
    control::v1::FenceStatus& fence = *reply.mutable_last_fence();
    fence.set_result(std::string(text_of(last->result)));
    fence.set_device(last->device);
    fence.set_reason(last->reason);
    fence.set_took_us(static_cast<std::uint64_t>(last->took.count() / 1000));
  }
  for (const InhibitionReport& report : engine.inhibitions(now)) {
    control::v1::InhibitionStatus& out = *reply.add_inhibitions();
    out.set_what(std::string(text_of(report.what)));
    out.set_by(report.inhibition.by);
    out.set_reason(report.inhibition.reason);
    set_cause(out, report.inhibition.cause);
    out.set_since_wall_us(report.inhibition.since.count() * 1000);
    if (report.left) out.set_left_ns(report.left->count());
  }
  reply.set_arbiter(std::string(text_of(config.arbiter)));
  if (engine.standby().own.has(Directive::kStandby)) reply.add_standby(reply.node());
  if (engine.standby().partner.has(Directive::kStandby)) reply.add_standby(reply.partner());
  reply.set_standby_stored(engine.standby_stored());
  if (config.arbiter == ArbiterKind::pacemaker) {
    reply.set_node_in_cluster(name_in_cluster(config, config.pair.node));
    reply.set_partner_in_cluster(name_in_cluster(config, config.pair.partner));
  }
}

void describe_recent_fences(const Engine& engine, Instant now, control::v1::StatusReply& reply) {
  const std::ptrdiff_t count = engine.recent_fences(now);
  if (count == 0) return;
  const EngineConfig& config = engine.config();
  const std::optional<std::uint32_t> left = engine.fences_left(now);
  reply.mutable_health()->set_recent_fences(
      fmt::format("{} has begun to fence {} {} in the last {} min{}", config.self.view(), config.partner.view(),
                  count == 1 ? "once" : fmt::format("{} times", count), config.policy.fence_window / kMinute,
                  left ? fmt::format("; fencing.limit allows {} more", *left) : ""));
}

void describe_setup(const AgentConfig& config, control::v1::StatusReply& reply) {
  const SetupMatch match = nearest_setup(config);
  control::v1::Setup& setup = *reply.mutable_setup();
  setup.set_name(match.name);
  setup.mutable_lacks()->Assign(match.lacks.begin(), match.lacks.end());
  setup.set_text(match.text());
}

void describe_uncovered(const AgentConfig& config, control::v1::StatusReply& reply) {
  for (const Uncovered& each : uncovered_failures(config)) {
    control::v1::UncoveredFailure& failure = *reply.mutable_health()->add_uncovered();
    failure.set_kind(std::string(text_of(each.kind)));
    failure.set_failure(each.failure);
    failure.set_remedy(each.remedy);
  }
}

}  // namespace hapair::agent
