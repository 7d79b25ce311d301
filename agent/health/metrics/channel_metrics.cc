#include "agent/health/metrics/metrics.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/names.h"
#include "ccm/wire/notice.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::metrics {
namespace {

using control::v1::CcmStatus;
using control::v1::NetworkStatus;
using control::v1::RailStatus;
using prometheus::MetricType;

constexpr Metric kCcmUp{"hapair_ccm_up", "Whether the local ccmd answers hapaird."};
constexpr Metric kPhase{"hapair_boot_phase", "This node's boot phase."};
constexpr Metric kCost{"hapair_beat_cpu_seconds_total", "CPU time spent on heartbeats since ccmd started.",
                       MetricType::Counter};
constexpr Metric kRefused{"hapair_rails_refused_total", "Rail input rejected since ccmd started.", MetricType::Counter};

constexpr Metric kRail{"hapair_rail_state", "The rail's state, as in hapair rails."};
constexpr Metric kFabric{"hapair_rail_info", "The rail's fabric."};
constexpr Metric kReads{"hapair_rail_reads_total", "Reads of the partner's memory.", MetricType::Counter};
constexpr Metric kWrites{"hapair_rail_writes_total", "Writes into the partner's memory.", MetricType::Counter};
constexpr Metric kErrors{"hapair_rail_errors_total", "Operations that failed.", MetricType::Counter};
constexpr Metric kUnanswered{"hapair_rail_unanswered_total", "Reads that timed out.", MetricType::Counter};
constexpr Metric kSessions{"hapair_rail_connects_total", "Times the rail was connected.", MetricType::Counter};
constexpr Metric kTurnedAway{"hapair_rail_turned_away_total",
                             "Connections rejected or closed for a protocol violation.", MetricType::Counter};

constexpr Metric kRoundTrips{
    "hapair_beat_round_trip_seconds",
    "Heartbeat round-trip time. On a mailbox disk it includes the wait for the partner's next read.",
    MetricType::Histogram};
constexpr Metric kIntervals{"hapair_beat_interval_seconds", "Time between two heartbeats from the partner.",
                            MetricType::Histogram};

constexpr Metric kNetwork{"hapair_network_state", "The state of this heartbeat network."};
constexpr Metric kNetworkBeats{"hapair_network_beats_total", "Heartbeats on this network.", MetricType::Counter};
constexpr Metric kNetworkRefused{"hapair_network_refused_total", "Datagrams that were rejected.", MetricType::Counter};
constexpr Metric kDisk{"hapair_mailbox_state", "The state of this mailbox disk."};
constexpr Metric kDiskBeats{"hapair_mailbox_beats_total", "Heartbeats on this mailbox disk.", MetricType::Counter};
constexpr Metric kDiskRefused{"hapair_mailbox_refused_total", "Heartbeat blocks that were rejected.",
                              MetricType::Counter};
constexpr Metric kNotices{"hapair_mailbox_notices_refused_total", "Notices on this mailbox disk that were rejected.",
                          MetricType::Counter};

constexpr Metric kWatchdog{"hapair_watchdog_state", "The state of this node's watchdog."};
constexpr Metric kTimeout{"hapair_watchdog_timeout_seconds", "The watchdog's timeout; 0 if ccmd does not hold it."};
constexpr Metric kFeeds{"hapair_watchdog_feeds_total", "Times the watchdog was fed.", MetricType::Counter};

void show_times(const std::string& channel, const auto& status, Exposition& page) {
  const Labels labels{{"channel", channel}, {"name", status.name()}};
  page.add(kRoundTrips, labels, status.round_trips());
  page.add(kIntervals, labels, status.intervals());
}

void show_rail(const RailStatus& rail, Exposition& page) {
  const Labels labels{{"rail", rail.name()}};
  Words states = label_values(ccm::HandshakeState::refused);
  states.emplace_back("one-way");
  page.add_states(kRail, labels, "state", states, rail.one_way() ? "one-way" : std::string_view(rail.handshake()));
  page.add(kFabric, {{"rail", rail.name()}, {"fabric", rail.fabric()}}, 1);
  page.add(kReads, labels, static_cast<double>(rail.reads()));
  page.add(kWrites, labels, static_cast<double>(rail.writes()));
  page.add(kErrors, labels, static_cast<double>(rail.errors()));
  page.add(kUnanswered, labels, static_cast<double>(rail.unanswered()));
  page.add(kSessions, labels, static_cast<double>(rail.sessions()));
  page.add(kTurnedAway, labels, static_cast<double>(rail.turned_away()));
  show_times("rail", rail, page);
}

void show_network(const NetworkStatus& network, Exposition& page) {
  const bool disk = network.is_disk();
  const std::string kind = disk ? "disk" : "network";
  const Labels labels{{kind, network.name()}};
  page.add_states(disk ? kDisk : kNetwork, labels, "state", label_values(ccm::NetworkState::unsent), network.state());
  const auto beats = [&](const char* fate, std::uint64_t count) {
    page.add(disk ? kDiskBeats : kNetworkBeats, {{kind, network.name()}, {"fate", fate}}, static_cast<double>(count));
  };
  beats("sent", network.sent());
  beats("heard", network.heard());
  beats("lost", network.lost());
  page.add_counts(disk ? kDiskRefused : kNetworkRefused, labels, "reason", label_values(ccm::BeatRefusal::truncated),
                  network.refused());
  if (disk) {
    page.add_counts(kNotices, labels, "reason", label_values(ccm::NoticeRefusal::forged), network.notices_refused());
  }
  show_times(kind, network, page);
}

void show_watchdog(const control::v1::WatchdogStatus& watchdog, Exposition& page) {
  Words states = label_values(ccm::WatchdogState::unfit);
  std::erase(states, text_of(ccm::WatchdogState::none));
  page.add_states(kWatchdog, {}, "state", states, watchdog.state());
  page.add(kTimeout, {}, static_cast<double>(watchdog.timeout_ms()) / 1e3);
  page.add(kFeeds, {}, static_cast<double>(watchdog.feeds()));
}

}  // namespace

void show_ccm(const CcmStatus& ccm, Exposition& page) {
  page.add(kCcmUp, {}, ccm.running() ? 1 : 0);
  if (!ccm.running()) return;
  page.add_states(kPhase, {}, "phase", label_values(ccm::BootPhase::panicked), ccm.phase());
  page.add(kCost, {}, seconds_of_ns(static_cast<double>(ccm.beat_cost_ns())));
  page.add(kRefused, {{"reason", "key"}}, static_cast<double>(ccm.refused_key()));
  page.add(kRefused, {{"reason", "identity"}}, static_cast<double>(ccm.refused_identity()));
  page.add(kRefused, {{"reason", "layout"}}, static_cast<double>(ccm.refused_layout()));
  page.add(kRefused, {{"reason", "stale"}}, static_cast<double>(ccm.refused_stale()));
  page.add(kRefused, {{"reason", "malformed"}}, static_cast<double>(ccm.refused_malformed()));
  for (const RailStatus& rail : ccm.rails()) show_rail(rail, page);
  for (const NetworkStatus& network : ccm.networks()) show_network(network, page);
  if (ccm.has_watchdog()) show_watchdog(ccm.watchdog(), page);
}

}  // namespace hapair::metrics
