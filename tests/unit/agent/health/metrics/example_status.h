// What a hapaird says that has everything configured, and after a day that had a bit of everything.
#pragma once

#include <array>
#include <chrono>

#include "agent/base/events/histogram.h"
#include "proto/control.pb.h"

namespace hapair::metrics {

inline control::v1::Histogram example_times() {
  constexpr std::array<std::uint64_t, 3> kBounds{1'000'000, 10'000'000, 100'000'000};
  control::v1::Histogram times = agent::empty_histogram(kBounds);
  for (const int ms : {1, 5, 9, 20, 3000}) agent::observe(std::chrono::milliseconds(ms), times);
  return times;
}

inline void fill_ccm(control::v1::CcmStatus& ccm) {
  ccm.set_running(true);
  ccm.set_phase("storage-active");
  ccm.set_beat_cost_ns(2'500'000'000);
  ccm.set_refused_key(3);
  control::v1::RailStatus& rail = *ccm.add_rails();
  rail.set_name("ib0");
  rail.set_fabric("verbs");
  rail.set_handshake("connected");
  rail.set_reads(1000);
  *rail.mutable_round_trips() = *rail.mutable_intervals() = example_times();
  control::v1::NetworkStatus& network = *ccm.add_networks();
  network.set_name("mgmt");
  network.set_state("beats");
  (*network.mutable_refused())["forged"] = 4;
  *network.mutable_round_trips() = *network.mutable_intervals() = example_times();
  control::v1::NetworkStatus& disk = *ccm.add_networks();
  disk = network;
  disk.set_name("shared");
  disk.set_is_disk(true);
  disk.clear_refused();
  (*disk.mutable_notices_refused())["torn"] = 2;
  ccm.mutable_watchdog()->set_state("armed");
  ccm.mutable_watchdog()->set_timeout_ms(5000);
}

inline void fill_pools(control::v1::StatusReply& status) {
  for (const char* name : {"pool-a", "pool-b"}) {
    control::v1::PoolStatus& pool = *status.add_pools();
    pool.set_name(name);
    pool.set_home(name == std::string("pool-a") ? "alpha" : "beta");
    pool.set_owner("alpha");
    pool.set_state("serving");
    pool.set_epoch(3);
    pool.set_leased(true);
    pool.set_lease_over_ns(status.now_ns() + 4'000'000'000);
    pool.add_resources()->set_name("fs");
    pool.mutable_resources(0)->set_state("running");
  }
}

inline void fill_tally(control::v1::Tally& tally) {
  tally.set_last_record(100);
  tally.set_last_decision(7);
  tally.set_started_wall_us(1'800'000'000'000'000);
  tally.add_fences()->set_device("ipmi");
  tally.add_pools()->set_pool("pool-a");
  tally.add_pools()->set_pool("pool-b");
  (*tally.mutable_pools(1)->mutable_permits())["fenced"] = 1;
  tally.mutable_pools(1)->set_failover_wall_us(1'800'000'100'000'000);
  control::v1::StepTally& step = *tally.add_steps();
  step.set_failover(true);
  step.set_step("all");
  *step.mutable_took() = example_times();
}

inline control::v1::StatusReply example_status() {
  control::v1::StatusReply status;
  status.mutable_health()->set_level("ok");
  status.mutable_health()->add_directions()->set_to("beta");
  control::v1::PoolSummary& summary = *status.mutable_health()->add_pools();
  summary.set_name("pool-a");
  summary.set_state("serving");
  summary.set_clients(2);
  status.set_pair("tank");
  status.set_node("alpha");
  status.set_partner("beta");
  status.set_version("0.1.0");
  status.set_now_ns(90'000'000'000);
  status.set_state("serving-both");
  status.set_arbiter("mailbox");
  status.mutable_local_health()->set_cause("none");
  status.mutable_local_health()->set_factor(1);
  control::v1::PartnerStatus& partner = *status.mutable_partner_status();
  partner.set_verdict("alive");
  partner.set_phase("storage-active");
  partner.add_limits()->set_what("rails");
  partner.mutable_limits(0)->set_limit_us(30'000);
  for (const char* what : {"takeover", "giveback"}) {
    control::v1::InhibitionStatus& inhibition = *status.add_inhibitions();
    inhibition.set_what(what);
    inhibition.set_since_wall_us(1'800'000'000'000'000);
  }
  status.mutable_inhibitions(1)->set_left_ns(60'000'000'000);
  fill_ccm(*status.mutable_ccm());
  fill_pools(status);
  fill_tally(*status.mutable_tally());
  status.add_fence_health()->set_name("ipmi");
  status.mutable_fence_health(0)->set_health("ok");
  return status;
}

}  // namespace hapair::metrics
