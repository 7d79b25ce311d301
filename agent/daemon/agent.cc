#include "agent/daemon/agent.h"

#include <fmt/core.h>
#include <systemd/sd-daemon.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <ranges>
#include <utility>
#include <variant>

#include "agent/base/os/local_state.h"
#include "agent/base/os/printable.h"
#include "agent/config/limits.h"
#include "agent/config/programs_missing.h"
#include "agent/core/model/event_kinds.h"
#include "agent/daemon/engine_config.h"
#include "agent/daemon/partner_problem.h"
#include "agent/daemon/reason_record.h"
#include "agent/daemon/service_summary.h"
#include "agent/daemon/status_report.h"
#include "agent/types/reservation/held_record.h"
#include "ccm/base/overloaded.h"
#include "ccm/config/early_boot_note.h"
#include "ccm/watchdog/sysrq.h"

namespace hapair::agent {

namespace {

// Lists every configured fence device and pool, so that their counts start at zero.
control::v1::Tally begin_tally(const AgentConfig& config, const RecordLog& log, const Clock& clock) {
  control::v1::Tally tally;
  tally.set_started_wall_us(clock.wall_us());
  tally.set_last_decision(log.last_decision());
  for (const FenceDeviceConfig& device : config.fencing.devices) tally.add_fences()->set_device(device.name);
  for (const PoolConfig& pool : config.pools) tally.add_pools()->set_pool(pool.name.text());
  for (const LoggedRecord& logged : log.records()) note_failover(entry_of(logged), tally);
  return tally;
}

std::vector<PoolName> held_pools(const Started& started) {
  std::vector<PoolName> held;
  if (!started.durable || started.durable->boot_id != started.boot_id) return held;
  for (const PoolDurable& pool : started.durable->pools) {
    if (pool.held) held.push_back(pool.pool);
  }
  return held;
}

}  // namespace

std::string ledger_folder(const AgentConfig& config) { return config.pair.run_dir + "/actions"; }

Agent::Agent(sd_event* loop, const Clock& clock, AgentParts parts)
    : loop_(loop),
      clock_(&clock),
      config_(std::move(parts.config)),
      boot_id_(parts.boot_id),
      log_(std::move(parts.log)),
      tally_(begin_tally(config_, *log_, clock)),
      engine_(engine_config(config_, parts.run_id, log_->last_decision() + 1)),
      leftovers_(std::move(parts.leftovers)),
      runner_(loop, clock, ledger_folder(config_)),
      pools_(loop, clock, runner_, config_,
             {.step = [this](const Event& event) { step(event); },
              .timeouts_changed = [this] { engine_.take_timeouts(clock_->now(), engine_config(config_)); },
              .log_event = std::bind_front(&Agent::log_event, this),
              .send_connections =
                  [this](std::optional<std::string> encoded) { return relay_.send_connections(std::move(encoded)); },
              .may_run_on_partner = [this](PoolIndex pool) { return engine_.pool_report(pool).may_run_on_partner; }}),
      replication_(loop, clock, runner_, config_, engine_, [this](const Event& event) { step(event); }),
      vetoes_(loop, runner_, config_.pools, config_.pair.node, config_.pair.partner,
              [this](PoolIndex pool, std::vector<std::string> output_text) {
                step(VetoDone{pool, std::move(output_text)});
              }),
      link_(loop, clock, config_.pair.ccm_socket(), watch_limits(config_), *this),
      history_(loop, clock, config_, link_, *log_,
               {.status = [this] { return status_with_health(); }, .log = std::bind_front(&Agent::log, this)}),
      signs_(clock, runner_, config_, link_, [this](const Event& event) { step(event); }),
      cluster_(
          {.loop = loop, .clock = &clock, .runner = &runner_, .config = &config_.pacemaker}, config_.pair.partner,
          [this](const ClusterReported& reported) { step(reported); },
          [this](const std::string& sentence) { log_event(Severity::warning, "cluster-trouble", sentence); }),
      cluster_fence_(loop, clock, config_, engine_, link_, std::bind_front(&Agent::log_event, this)),
      arbiter_(loop, clock, config_, {parts.run_id, parts.pair_key}, std::bind_front(&Agent::step_for_lease, this),
               std::bind_front(&Agent::log_event, this)),
      gate_(loop, clock, config_, [this](const Event& event) { step(event); }),
      fleet_(clock, config_, engine_),
      alerts_(loop, clock, runner_, config_, std::bind_front(&Agent::log_event, this)),
      load_(config_.heartbeat.floor),
      reloader_(loop, clock, config_, pools_, ccm::fingerprint_of(parts.pair_key),
                {.step = [this](const Event& event) { step(event); },
                 .log = [this](Record record) { log(std::move(record)); },
                 .busy = [this] { return why_not_now(); },
                 .turns_fixed = [this] { return engine_.turns_fixed(); },
                 .take_settings = std::bind_front(&Agent::take_settings, this),
                 .set_refused = [this](bool refused) { link_.set_refused_config(refused); },
                 .expect_delay = [this] { update_service_timeout(true); },
                 .restart =
                     [this] {
                       restarts_in_place_ = true;
                       restart();
                     }}),
      relay_(loop, clock, config_.pair, parts.run_id,
             {.answer = [this](const control::v1::Request& request) { return server_->answer_partner(request); },
              .wanted_changed =
                  [this] {
                    engine_.republish();
                    step(Tick{});
                  },
              .connections = [this](std::string_view encoded) { pools_.connections().take_from_partner(encoded); },
              .report =
                  [this](const control::v1::NodeReport& report) {
                    holds_.take_from_partner(report);
                    health_->take_report(report);
                  },
              .storage_records = [this](std::string_view encoded) { identities_.take_from_partner(encoded); }}),
      identities_(loop, runner_, config_,
                  {.step = [this](const Event& event) { step(event); },
                   .send_to_partner = std::bind_front(&Relay::send_storage_records, &relay_)}),
      holds_(loop, clock, config_, boot_id_,
             {std::bind_front(&Agent::command, this), std::bind_front(&Agent::log_event, this)}) {
  fencing_.emplace(loop, clock, runner_, config_, link_,
                   FenceService::Outputs{.step = [this](const Event& event) { step(event); },
                                         .log = [this](Record record) { log(std::move(record)); },
                                         .sync_events = [this] { return log_->sync(); }});
  watchdog_.emplace(fencing_->store(), std::bind_front(&ArbiterService::watchdog_changed, &arbiter_),
                    std::bind_front(&Agent::log_event, this));
  health_.emplace(loop, clock, runner_,
                  HealthService::Sources{config_, engine_, link_, pools_, *fencing_, holds_, history_},
                  ccm::fingerprint_of(parts.pair_key),
                  HealthService::Outputs{.step = [this](const Event& event) { step(event); },
                                         .log = [this](Record record) { log(std::move(record)); },
                                         .log_event = std::bind_front(&Agent::log_event, this),
                                         .send_report = std::bind_front(&Relay::send_report, &relay_)});
}

// Read ccmd's latest observations first, because a claim or renewal may concern a partner that was just seen. Skip that
// for LeasePreconditions: the read could report a newer watchdog state, which `event` would then overwrite.
void Agent::step_for_lease(const Event& event) {
  if (!std::holds_alternative<LeasePreconditions>(event)) link_.look();
  step(event);
}

std::expected<void, std::string> Agent::start(const CurrentState& current, const StartNotes& notes) {
  const auto& state = current.state;
  writer_ = std::make_unique<StateWriter>(
      loop_, with_witness(state_file_in(config_.state_dir), config_.pair.run_dir),
      StateIdentity{config_.pair.pair, config_.pair.node},
      [this](const StateWriter::Answer& answer) {
        link_.look();  // read the latest heartbeats, because a durable claim may start a fence at once
        if (answer.error.empty()) {
          step(Durable{answer.generation});
        } else {
          step(NotDurable{answer.generation, answer.error, answer.untouched});
        }
      },
      [this](DiskHealth health) { on_disk_health(health); });
  ControlOptions options{.socket_path = config_.control_socket(),
                         .group = "hapair",
                         .alert_socket_path = config_.alert_socket(),
                         .node = config_.pair.node,
                         .pools = {}};
  for (const PoolConfig& pool : config_.pools) options.pools.push_back(pool.name);
  auto server = ControlServer::open(loop_, *clock_, std::move(options), *this, *log_);
  if (!server) return std::unexpected(server.error());
  server_ = std::move(*server);
  if (!server_->problem().empty())
    log_event(Severity::warning, "view-group-shut-out", "the group hapair-view has no access: " + server_->problem());
  started_at_ = clock_->now();
  take_leftovers();
  for (const std::string& sentence : programs_missing(config_))
    log_event(Severity::warning, "program-missing", sentence);
  fleet_.start(std::bind_front(&Agent::log_event, this));
  poll_services();
  if (config_.arbiter == ArbiterKind::pacemaker) cluster_.take_up();
  Started started;
  started.boot_id = boot_id_;
  started.storage = identities_.load();
  if (state) {
    started.durable = *state;
  } else {
    started.record_problem = state.error().what;
    if (!state.error().kept_at.empty()) *started.record_problem += "; a copy is kept at " + state.error().kept_at;
  }
  if (current.repaired) {
    log_event(
        Severity::error, "record-went-back",
        fmt::format("{}/state is not the ownership record that hapaird last wrote, so it was repaired from the copy "
                    "in {}. Do not restore that file from a backup",
                    config_.state_dir, config_.pair.run_dir));
  }
  if (!current.discarded.empty()) {
    log_event(Severity::error, "record-damaged",
              current.discarded +
                  ". It was set aside. Maintenance and a disabled takeover or giveback on this node have ended. Other "
                  "holds remain only if the partner's record is whole. Check that the disk of state_dir keeps flushed "
                  "writes");
  }
  pools_.storage().start(held_pools(started));
  health_->announce_start();
  gate_.start();
  // From the first heartbeat until this step, the partner takes the previous hapaird's status for current.
  link_.start();
  started.memory = fencing_->load_memory(boot_id_);
  step(started);
  replication_.start();
  pools_.start();
  fencing_->test({});
  reloader_.start(notes);
  holds_.start();
  health_->configure();
  return {};
}

// Handles actions that were running when an earlier hapaird was killed. Those that could be killed are only logged. An
// action that hangs in the kernel may still change its resource.
void Agent::take_leftovers() {
  for (const Leftover& leftover : leftovers_) {
    if (leftover.ended) {
      log_event(
          Severity::warning, "leftover-ended",
          fmt::format("a previous hapaird was killed while waiting for \"{}\" (process group {}); that process was "
                      "killed too, and the pools are probed again",
                      leftover.what, leftover.group));
      continue;
    }
    log_event(
        Severity::error, "leftover-hangs",
        fmt::format("\"{}\" from a previous hapaird (process group {}) is blocked in the kernel and cannot be killed, "
                    "usually because a disk does not respond. Its resource does not count as stopped until it exits; "
                    "repair the disk or reset this node",
                    leftover.what, leftover.group));
    for (PoolIndex pool = 0; pool < config_.pools.size(); ++pool) {
      for (std::size_t i = 0; i < config_.pools[pool].resources.size(); ++i) {
        const std::string title = title_of(config_.pools[pool], config_.pools[pool].resources[i]);
        if (leftover.subject() == title) pools_.resources().left_behind({pool, i}, leftover.group);
      }
    }
  }
  leftovers_.clear();
}

void Agent::step(const Event& event) {
  const Instant now = clock_->now();
  engine_.set_wall_clock(now, std::chrono::duration_cast<WallTime>(std::chrono::microseconds(clock_->wall_us())));
  apply(engine_.step(now, event));
}

void Agent::apply(EngineOutput output) {
  if (output.persist) writer_->write(output.persist->generation, output.persist->state);
  for (Record& record : output.records) log(std::move(record));
  const auto goes_first = [](const Command& command) {
    return std::holds_alternative<StoreAgreement>(command) || std::holds_alternative<SaveMemory>(command) ||
           std::holds_alternative<CloseGateAt>(command);
  };
  for (const Command& command : output.commands) {
    if (goes_first(command)) run(command);
  }
  link_.set_proven_down(engine_.partner_known_down());
  if (output.publish) {
    ccm::AgentBlockLayout block = engine_.block();
    set_node_field(block, NodeField::relay_wanted, relay_.wanted() ? 1 : 0);
    set_node_field(block, NodeField::mixed_high, node_word(block, NodeField::mixed_high) | kDecryptsRelay);
    link_.publish(block, engine_.extension());
    fleet_.publish();
  }
  if (output.reply) reply_ = std::move(output.reply);
  for (const Command& command : output.commands) {
    if (!goes_first(command)) run(command);
  }
  arm_wakeup();
  exit_if_due();
}

void Agent::exit_if_due() {
  if (!engine_.may_exit() && !(restarting_ && why_not_now().empty() && !engine_.changing_pools())) return;
  if (!restarts_in_place()) sd_notify(0, "STOPPING=1");
  // Nothing would ever open the gate, so no other program on this node could use the pools' addresses.
  const bool all_stopped =
      std::ranges::all_of(std::views::iota(PoolIndex{0}, config_.pools.size()), [this](PoolIndex pool) {
        const PoolState state = engine_.pool_report(pool).state;
        return state == PoolState::unsettled || state == PoolState::elsewhere || state == PoolState::released;
      });
  if (all_stopped && !leaves_pools_running()) gate_.close_at({});
  link_.leave();
  sd_event_exit(loop_, 0);
}

void Agent::run(const Command& command) {
  std::visit(Overloaded{
                 [this](const RunResource& c) { run_resource(c); },
                 [this](const HurryAction& c) { pools_.resources().hurry(c.resource, c.within); },
                 [this](const CheckStorage& c) { reloader_.check_storage(c); },
                 [this](const IdentifyStorage& c) { identities_.identify(c); },
                 [this](const SaveStorageRecords& c) { identities_.save(c); },
                 [this](const SendStorageRecords& c) { identities_.send(c); },
                 [this](const StartFence& c) { fencing_->start_round(c); },
                 [this](const SaveMemory& c) { fencing_->save_memory(boot_id_, c.memory); },
                 [this](const AbandonFence&) { fencing_->abandon_round(); },
                 [this](const CancelFence& c) { fencing_->cancel_round(c); },
                 [this](const QueryPower&) { fencing_->query_power(); },
                 [this](const RestorePower&) { fencing_->restore_power(); },
                 [this](const GiveSign&) { signs_.give(); },
                 [this](const ReadSigns&) { signs_.read(); },
                 [this](const OutdateCopy& c) { replication_.of(c.pool).outdate(); },
                 [this](const StoreAgreement& c) { replication_.of(c.pool).store_agreement(c); },
                 [this](const DropLink& c) { replication_.of(c.pool).drop_link(); },
                 [this](const AnswerHold& c) { replication_.of(c.pool).answer(c); },
                 [this](const ResetNode&) { reset_node(); },
                 [this](const AskVetoes& c) { vetoes_.ask(c.pool); },
                 [this](const SetPhase& c) { set_phase(c.phase); },
                 [this](const DiscardRecord&) { discard_record(); },
                 [this](const RunBallot& c) { arbiter_.run(c); },
                 [this](const CheckQuorum&) { arbiter_.check_quorum(); },
                 [this](const FeedUntil& c) { link_.feed(c.until); },
                 [this](const AnswerPoison& c) { link_.answer_poison(c.order, c.obeyed); },
                 [this](const ReportToCluster& c) { cluster_.tell(c.word); },
                 [this](const SwapResources&) {
                   reloader_.swap_resources();
                   gate_.resources_replaced();
                 },
                 [this](const CloseGateAt& c) { gate_.close_at(c); },
                 [this](const PoolsChanged& c) { reloader_.on_pools_changed(c); },
             },
             command);
}

void Agent::on_disk_health(DiskHealth health) {
  if (health == DiskHealth::unwritable && !engine_.record_unwritable()) step(StateDiskSuspect{});
  const bool full = health == DiskHealth::full;
  health_->set_state_disk_full(full);
  if (std::exchange(state_disk_full_, full) || !full) return;
  log_event(Severity::warning, "state-disk-full",
            fmt::format(
                "the disk that holds {} is full. Takeovers use reserved space, but events may be lost; free some space",
                config_.state_dir));
}

void Agent::discard_record() {
  if (const auto done = agent::reset_state(config_.state_dir); !done) {
    log_event(Severity::error, "record-not-removed", "cannot remove the unreadable ownership record: " + done.error());
  }
}

// Resets this node after one second, so that the event log can reach the disk.
void Agent::reset_node() {
  log_->sync();
  reset_ = call_at(
      loop_, clock_->now() + std::chrono::seconds(1),
      [](sd_event_source*, std::uint64_t, void* self) {
        errno = ccm::SysrqTrigger("/proc/sysrq-trigger", "/proc/self/ns/pid").reset();
        static_cast<Agent*>(self)->log_event(Severity::error, "reset-failed",
                                             errno_text("this node cannot reset itself") + "; reset it manually");
        return 0;
      },
      this);
}

void Agent::run_resource(const RunResource& command) {
  const ResourceConfig& resource = config_.pools[command.resource.pool].resources[command.resource.resource];
  const bool recurring = command.action == ResourceAction::monitor &&
                         engine_.pool_report(command.resource.pool).state == PoolState::serving;
  pools_.run(command, recurring ? resource.monitor_interval : Duration::zero());
}

void Agent::set_phase(ccm::BootPhase phase) {
  const auto set = link_.set_phase(phase);
  if (!set) {
    log_event(Severity::warning, "phase-not-set",
              fmt::format("ccmd did not publish boot phase {}: {}", text_of(phase), set.error().text));
  }
}

void Agent::arm_wakeup() {
  const auto due = engine_.next_wakeup();
  if (!due) {
    wakeup_.reset();
    return;
  }
  wakeup_ = call_at(
      loop_, *due,
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<Agent*>(self)->link_.look();
        static_cast<Agent*>(self)->signs_.poll_mailbox();
        static_cast<Agent*>(self)->step(Tick{});
        return 0;
      },
      this);
}

void Agent::shut_down(bool stays_stopped) {
  stopping_ = true;
  restarting_ = false;
  const auto self = link_.own_ccm();
  const bool node_stays_up = self && static_cast<ccm::BootPhase>(self->phase) < ccm::BootPhase::storage_stopping;
  step(ShutdownAsked{.may_restart = node_stays_up && !stays_stopped});
}

void Agent::restart() {
  if (stopping_ || std::exchange(restarting_, true)) return;
  log_event(Severity::notice, "restarting",
            "hapaird exits for a restart once no pool is moving; the pools keep running");
  exit_if_due();
}

bool Agent::leaves_pools_running() const {
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (engine_.pool_report(i).may_be_held) return true;
  }
  return restarting_;
}

// The activity that delays a reload or restart; empty if there is none. Running programs depend on the active settings.
std::string Agent::why_not_now() const {
  if (std::string moves = engine_.under_way(); !moves.empty()) return moves;
  if (!fencing_->at_rest()) return "a fence device is in use";
  return vetoes_.idle() ? "" : "a veto check is running";
}

// Updates config_ in place, because the services hold references to it. The fields that are not copied are unchanged.
void Agent::take_settings(AgentConfig next, const ConfigChange& change) {
  const auto concerns = [&change](std::string_view what) {
    return std::ranges::any_of(change.at_once, [what](const std::string& key) { return key.starts_with(what); });
  };
  // A SCSI fence device lists the pools' disks.
  const bool fences =
      concerns("fencing") || (concerns("pools") && std::ranges::any_of(next.fencing.devices, preempts_disks));
  config_.source = std::move(next.source);
  config_.document = std::move(next.document);
  if (!change.at_once.empty()) {
    config_.alerts = std::move(next.alerts);
    config_.fencing = std::move(next.fencing);
    config_.takeover = next.takeover;
    config_.giveback = next.giveback;
    config_.hand_over_at_shutdown = next.hand_over_at_shutdown;
    config_.pools = std::move(next.pools);
    pools_.reconfigure(concerns("pools"));
    gate_.resources_replaced();
    alerts_.reconfigure(concerns("alerts"));
    engine_.take_policy(clock_->now(), engine_config(config_), concerns("fencing") || concerns("takeover"));
    if (fences) fencing_->reconfigure();
    compare_fence_targets();
    for (const std::string& sentence : programs_missing(config_))
      log_event(Severity::warning, "program-missing", sentence);
  }
  fencing_->test({});
  health_->configure();
}

control::v1::PartnerReply Agent::ask_partner(const control::v1::PartnerRequest& request) {
  const heartbeat::Verdict verdict = engine_.assessment().verdict;
  if (request.ticket() != 0 || (heartbeat::answers(verdict) && engine_.partner())) return relay_.ask(request);
  control::v1::PartnerReply reply;
  reply.set_problem(
      fmt::format("{} is {}", config_.pair.partner.view(),
                  engine_.partner_too_old() ? "on a release that is too old" : heartbeat::text_of(verdict)));
  return reply;
}

void Agent::log_partner_problem() {
  const std::string problem = partner_problem(link_.watch());
  if (std::exchange(partner_problem_, problem) == problem || problem.empty()) return;
  log_event(Severity::warning, "partner-problem", config_.pair.partner.text() + ": " + problem);
}

void Agent::partner_assessed(const heartbeat::Assessment& assessment) {
  step(PartnerAssessed{assessment, link_.acknowledged_at()});
  fencing_->partner_changed();
}
void Agent::partner_published(const PartnerBlock& status) {
  const ccm::AgentBlockLayout& block = status.block;
  step(status);
  if (const auto& view = engine_.partner(); view && view->run_id == block.agent_life && view->serial == block.serial)
    relay_.on_partner_status(view->run_id, node_word(block, NodeField::relay_wanted) != 0);
  if (const auto& view = engine_.partner()) history_.partner_published(*view);
  forget_reservations();
  compare_fence_targets();
}

void Agent::compare_fence_targets() {
  if (const auto& view = engine_.partner()) fencing_->compare_targets(view->fence_targets);
}

void Agent::partner_heard(bool heard, const std::string& channel) { step(PartnerHeard{heard, channel}); }

// A node whose disks were preempted must not preempt its partner. Lift that ban once the partner owns the pool.
void Agent::forget_reservations() const {
  for (PoolIndex pool = 0; pool < config_.pools.size(); ++pool) {
    if (engine_.pool_report(pool).state != PoolState::elsewhere) continue;
    for (const ResourceConfig& resource : config_.pools[pool].resources) {
      if (resource.kind != ResourceKind::reservation) continue;
      HeldRecord(config_.pair.run_dir).remove(title_of(config_.pools[pool], resource));
    }
  }
}
void Agent::partner_seen(const heartbeat::Sighting& sighting) {
  if (!ccm::ccm_alone(sighting.phase)) cluster_.take_back_down();
  step(PartnerSeen{sighting});
}

bool Agent::partner_sighting_wanted() const { return engine_.wants_sighting(); }

void Agent::poisoned(const ccm::PoisonOrder& order) { step(Poisoned{order}); }
void Agent::poison_over(const ccm::PoisonOrder& order) { step(PoisonOver{order}); }

void Agent::came_late() { sample_load(); }

// Samples this node's load. Call before assessing the partner, so that the timeouts suit that load.
void Agent::sample_load() {
  heartbeat::LocalSample sample = sample_local_state(*clock_);
  sample.latest = link_.take_latest();
  if (replication_.holds_writes()) sample.io_waits.reset();  // such waits say nothing about this node's health
  if (sample.latest >= StallEnded::kShortest) step(StallEnded{sample.latest});
  const auto strain = load_.take(sample);
  update_service_timeout(load_.strain().factor > 1);
  if (strain) {
    link_.widen(strain->factor);
    step(LocalStrained{*strain});
  }
  for (const heartbeat::ClockJump kind : clocks_.take(sample)) {
    log_event(Severity::notice, "clock-jump", heartbeat::sentence_of(kind, clocks_.jumps(kind)));
  }
}

// The pause counts from the end, so that a slow node has time left for its heartbeats.
void Agent::poll_services() {
  constexpr Duration kPause = std::chrono::seconds(1);
  sample_load();
  arbiter_.poll();
  fleet_.publish();
  log_partner_problem();
  if (next_poll_) {
    pools_.storage().poll();
    const std::vector<ServedStorage::Outside>& outside = pools_.storage().served().outside;
    const auto disk = std::ranges::find(outside, true, &ServedStorage::Outside::is_disk);
    if (pools_.storage().surveyed()) gate_.set_unreplicated(disk == outside.end() ? "" : disk->text);
    signs_.poll_mailbox();
    control::v1::StatusReply status = status_without_health();
    holds_.poll(status);
    fencing_->check_targets(engine_.partner(), health_->partner_report());
    bool settled = true;
    for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
      const PoolReport report = engine_.pool_report(i);
      settled &= report.state != PoolState::probing || (engine_.sequence(i).idle() && !report.checking_storage);
    }
    control::v1::Health health = health_->poll(status, settled);
    *status.mutable_health() = std::move(health);
    history_.poll(status);
    reloader_.poll(settled);
  }
  if (restarting_) exit_if_due();
  if (next_poll_) return call_again_at(next_poll_, clock_->now() + kPause);
  next_poll_ = call_at(
      loop_, clock_->now() + kPause,
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<Agent*>(self)->poll_services();
        return 0;
      },
      this);
}

void Agent::own_ccm_changed(bool there, const std::string& why) {
  ccm_problem_ = there ? "" : why;
  if (there) {
    log_event(Severity::info, "own-ccm", "connected to the local ccmd");
    if (const auto self = link_.own_ccm()) step(OwnPhase{static_cast<ccm::BootPhase>(self->phase)});
  } else {
    log_event(Severity::warning, "own-ccm",
              fmt::format("the local ccmd is unavailable ({}); the partner's state is unknown until it is back", why));
  }
}

void Agent::log_event(Severity severity, const std::string& kind, const std::string& text) {
  log(Record{.when = clock_->now(),
             .severity = severity,
             .kind = kind,
             .pool = {},
             .decision = 0,
             .text = text,
             .fields = {}});
}

CommandReply Agent::drill(const DrillNote& note) {
  log(Record{.when = clock_->now(),
             .severity = Severity::notice,
             .kind = "drill",
             .pool = {},
             .decision = 0,
             .text = note.text,
             .fields = {{"drill", note.drill}, {"fault", note.fault}, {"by", note.by}}});
  return {.accepted = true, .text = "recorded"};
}

void Agent::log(Record record) {
  if (record.kind == event_kind::kFenceConfirmed || record.kind == event_kind::kFenceFailed) fenced_at_ = record.when;
  const LoggedRecord& kept = log_->append(std::move(record));
  const control::v1::RecordEntry entry = entry_of(kept);
  count_record(entry, tally_);
  step_times_.follow(entry, tally_);
  history_.note(entry);
  if (server_) server_->publish(kept);
  alerts_.send(kept);
}

void Agent::update_service_timeout(bool overloaded) {
  if (const auto timeout = service_timeout_.update(clock_->now(), overloaded, engine_.config().policy))
    set_service_timeout(*timeout);
}

control::v1::StatusReply Agent::status_without_health() {
  control::v1::StatusReply reply;
  const Instant now = clock_->now();
  describe_node(engine_, config_, now, reply);
  describe_ccm(link_, config_, ccm_problem_, now, reply);
  if (reply.ccm().has_watchdog())
    watchdog_->describe(engine_.partner() && engine_.partner()->tests_devices && !engine_.gated(),
                        *reply.mutable_ccm()->mutable_watchdog());
  describe_local_health(load_.strain(), clocks_, reply);
  describe_partner(engine_, link_, config_, reply);
  describe_pools(engine_, config_.pools, pools_.connections(), reply);
  replication_.describe(reply, health_->partner_report());
  fencing_->describe(reply);
  cluster_fence_.describe(reply);
  arbiter_.describe(reply);
  reply.set_gated(engine_.gated());
  reply.set_gate_problem(printable_line(gate_.problem()));
  reloader_.describe(*reply.mutable_configuration());
  if (config_.arbiter == ArbiterKind::pacemaker) alerts_.describe(*reply.mutable_cluster_alerts());
  reply.set_started_ns(ns_of(started_at_));
  reply.set_state_disk(engine_.record_unwritable() ? "unwritable" : state_disk_full_ ? "full" : "ok");
  if (reply.has_last_fence() && fenced_at_) reply.mutable_last_fence()->set_when_ns(ns_of(*fenced_at_));
  if (server_) *reply.mutable_control() = server_->counters();
  *reply.mutable_tally() = tally_;
  return reply;
}

control::v1::StatusReply Agent::status_with_health() {
  control::v1::StatusReply reply = status_without_health();
  *reply.mutable_health() = health_->assess(reply);
  return reply;
}

control::v1::StatusReply Agent::status() {
  control::v1::StatusReply reply = status_with_health();
  describe_setup(config_, reply);
  describe_uncovered(config_, reply);
  describe_recent_fences(engine_, clock_->now(), reply);
  return reply;
}

void Agent::add_clients(control::v1::StatusReply& status) {
  describe_clients(config_.pools, pools_.connections(), *status.mutable_health());
}

control::v1::RailsReply Agent::rails() {
  control::v1::RailsReply reply;
  if (const auto self = link_.own_ccm()) reply.set_ccm(&*self, sizeof *self);
  return reply;
}

CommandReply Agent::command(const OperatorCommand& command) {
  if (std::string why = holds_.refusal(command); !why.empty()) return {.accepted = false, .text = std::move(why)};
  link_.look();  // an operator's confirmation must not count if the partner has just been seen
  reply_.reset();
  const std::uint64_t next_decision = log_->last_decision() + 1;
  step(command);
  CommandReply reply = reply_.value_or(CommandReply{});
  if (!reply.accepted) return reply;
  holds_.on_command(command);
  for (Record& reason :
       reason_records(clock_->now(), command, reply, config_.pools, {next_decision, log_->last_decision()}))
    log(std::move(reason));
  if (command.kind == OperatorCommand::Kind::cleanup_resource) health_->recheck();
  return reply;
}

}  // namespace hapair::agent
