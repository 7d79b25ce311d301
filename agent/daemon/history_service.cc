#include "agent/daemon/history_service.h"

#include <algorithm>
#include <utility>

#include "agent/daemon/control/control_server.h"

namespace hapair::agent {
namespace {

constexpr Duration kFlushInterval = std::chrono::seconds(10);
// Events come in bursts. Waiting for the rest keeps the status from being built in the middle of a decision.
constexpr Duration kObservationDelay = std::chrono::milliseconds(50);
constexpr Duration kDrillExcuses = std::chrono::seconds(60);

}  // namespace

HistoryService::HistoryService(sd_event* loop, const Clock& clock, const AgentConfig& config, PartnerLink& link,
                               const RecordLog& log, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      link_(link),
      hooks_(std::move(hooks)),
      pools_({config.pair.node.text(), config.pair.partner.text()}),
      store_(config.state_dir + "/history.db", config.pair.node.text(), clock) {
  history::Batch earlier{.replays_events = true};
  for (const LoggedRecord& logged : log.records()) earlier.events.push_back(entry_of(logged));
  store_.add(std::move(earlier));
}

HistoryService::~HistoryService() { flush(); }

void HistoryService::note(const control::v1::RecordEntry& event) {
  batch_.events.push_back(event);
  pools_.note(event);
  if (event.kind() == "drill") excused_until_ = clock_.now() + kDrillExcuses;
  observe_soon();
}

void HistoryService::partner_published(const PartnerView& view) {
  std::vector<PoolState> states;
  states.reserve(view.pools.size());
  for (const PartnerPool& pool : view.pools) states.push_back(pool.state);
  if (std::exchange(partner_states_, states) != states) observe_soon();
}

void HistoryService::observe_soon() {
  if (observation_) return;
  observation_ = call_at(
      loop_, clock_.now() + kObservationDelay,
      [](sd_event_source*, std::uint64_t, void* context) {
        auto& self = *static_cast<HistoryService*>(context);
        self.observation_.reset();
        self.observe(self.hooks_.status());
        return 0;
      },
      this);
}

void HistoryService::observe(const control::v1::StatusReply& status) {
  pools_.observe({clock_.now(), clock_.wall_us(), link_.beat_times().last_heard()}, status);
}

void HistoryService::poll(const control::v1::StatusReply& status) {
  observe(status);
  sample_links(status);
  if (const auto problem = store_.take_problem())
    hooks_.log({clock_.now(), Severity::warning, "history-not-stored", {}, 0, *problem, {}});
  if (!batch_.events.empty() || pools_.has_ended_spans() || !flushed_at_ ||
      clock_.now() >= *flushed_at_ + kFlushInterval)
    flush();
}

void HistoryService::sample_links(const control::v1::StatusReply& status) {
  const std::uint64_t incarnation = status.partner_status().incarnation();
  if (incarnation != 0 && std::exchange(partner_incarnation_, incarnation) != incarnation)
    excused_until_ = std::max(excused_until_, clock_.now());
  const std::optional<BeatTimes::Readings> readings = link_.take_readings();
  if (!readings) return;
  history::LinkContext context{.timeout = Duration(status.silence_timeout_ns()), .excused_until = excused_until_};
  for (std::size_t i = 0; const control::v1::RailStatus& rail : status.ccm().rails())
    sample_link("rail " + rail.name(), readings->rails.at(i++), rail.errors() + rail.unanswered(), context);
  for (std::size_t i = 0; const control::v1::NetworkStatus& network : status.ccm().networks()) {
    context.interval = std::chrono::microseconds(network.pace_us());
    sample_link((network.is_disk() ? "mailbox " : "network ") + network.name(), readings->networks.at(i++),
                network.lost(), context);
  }
}

void HistoryService::sample_link(const std::string& name, const history::LinkReading& reading, std::uint64_t lost,
                                 const history::LinkContext& context) {
  const Instant now = clock_.now();
  Link& link = links_[name];
  const std::uint64_t before = std::exchange(link.lost, lost).value_or(lost);
  batch_.samples.push_back({name, clock_.wall_us() / 1'000'000, reading, lost - std::min(before, lost)});
  for (const history::NearMiss& miss : link.near_misses.take(now, reading, context)) {
    hooks_.log({now,
                Severity::warning,
                "near-miss",
                {},
                0,
                history::near_miss_text(name, miss, context.timeout),
                {{"link", name},
                 {"trouble", miss.kind == history::NearMiss::Kind::silent ? "silent" : "slow"},
                 {"length_ms", std::to_string(miss.length / std::chrono::milliseconds(1))}}});
  }
}

void HistoryService::flush() {
  flushed_at_ = clock_.now();
  batch_.spans = pools_.take();
  store_.add(std::exchange(batch_, {}));
}

control::v1::HistoryReply HistoryService::ask(const control::v1::HistoryRequest& request) {
  control::v1::HistoryReply reply;
  if (request.has_query() && request.ticket() == 0) {
    observe(hooks_.status());
    flush();
  }
  if (request.has_query() || request.ticket() != 0) reply = store_.ask(request);
  reply.set_now_wall_us(clock_.wall_us());
  return reply;
}

std::vector<LocalFacts::UnsteadyLink> HistoryService::unsteady_links() const {
  std::vector<LocalFacts::UnsteadyLink> unsteady;
  for (const auto& [name, link] : links_) {
    if (const int count = link.near_misses.repeated(clock_.now())) unsteady.push_back({name, count});
  }
  return unsteady;
}

}  // namespace hapair::agent
