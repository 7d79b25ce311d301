#include "agent/tools/drills/drill_run.h"

#include <fmt/chrono.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <optional>
#include <sstream>
#include <thread>

#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/config/drill_config.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/client/length.h"
#include "agent/tools/drills/acceptance.h"
#include "agent/tools/drills/archive.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/drills/drill_text.h"
#include "agent/tools/drills/guardian.h"
#include "agent/tools/drills/line_session.h"
#include "agent/tools/drills/measurement.h"
#include "agent/tools/drills/power_device_test.h"
#include "agent/tools/drills/probe.h"
#include "agent/tools/drills/readiness.h"
#include "agent/tools/drills/recovery.h"
#include "agent/tools/drills/report.h"
#include "agent/tools/drills/setting.h"
#include "agent/tools/drills/watchdog_test.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"
#include "ccm/version/version.h"

namespace hapair::drills {
namespace {

using cli::Common;
using cli::Exit;
using cli::Json;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kRecordsTimeout = seconds(30);  // to fetch all events of a drill
constexpr Duration kUndoTimeout = seconds(60);     // a fence device may be slow
// The partner's guardian reports every 5 ms. It counts as gone after this much silence.
constexpr Duration kGoneAfter = seconds(2);
constexpr Duration kSettling = milliseconds(500);  // the probe runs this long before and after
constexpr Duration kAfterUndo = seconds(5);        // the guardian's time limit exceeds the planned duration by this
constexpr int kClockSamples = 8;

std::string bullet_list(const std::vector<std::string>& sentences) {
  std::string out;
  for (const std::string& sentence : sentences) out += "\n  - " + sentence;
  return out;
}

std::tm utc(std::int64_t wall_us) {
  const std::time_t time = wall_us / 1'000'000;
  std::tm parts{};
  ::gmtime_r(&time, &parts);
  return parts;
}

// Measures the other host's clock offset, using the fastest of several round trips.
std::optional<OtherClock> compare_clocks(LineSession& session) {
  const SystemClock clock;
  std::optional<OtherClock> best;
  for (int i = 0; i < kClockSamples; ++i) {
    const Instant asked = clock.now();
    session.send("time");
    const auto answer = session.await("now_ns", kPartnerTimeout);
    const Instant heard = clock.now();
    if (!answer || !answer->contains("now_ns")) return std::nullopt;
    const Duration half = (heard - asked) / 2;
    if (best && half.count() >= best->uncertain_ns) continue;
    const std::int64_t then = ns_of(asked + half);
    best = OtherClock{.boot_id = {},
                      .ahead_ns = answer->value("now_ns", std::int64_t{0}) - then,
                      .wall_ahead_ns = answer->value("wall_us", std::int64_t{0}) * 1000 - then,
                      .uncertain_ns = half.count()};
  }
  return best;
}

class Drill {
 public:
  Drill(const Common& common, const RunOptions& options, const Fault& fault, Setting setting)
      : common_(common),
        options_(options),
        fault_(&fault),
        config_(std::move(setting.config)),
        drills_(std::move(setting.drills)),
        node_(config_.pair.node.text()),
        partner_(config_.pair.partner.text()),
        began_us_(clock_.wall_us()),
        number_(fmt::format("{:%Y%m%d-%H%M%S}-{}", utc(began_us_), fault.name)) {}

  Exit run() {
    if (const auto ready = prepare(); !ready) return cli::complain(common_, ready.error());
    say(fmt::format("drill {} started: {}\n", number_, what()));
    tell(fmt::format("drill {} started: {} on {}", number_, fault_->name, partner_));
    make_fault();
    if (problem_.empty()) follow();
    undo();
    wait_until_protected();
    if (not_protected_.empty()) here_->send("well");  // otherwise `hapair drill inject` restores the pair
    pump_for(kSettling);
    return conclude();
  }

 private:
  using Ready = std::expected<void, cli::Failure>;
  static std::unexpected<cli::Failure> refused(std::string why, Exit exit = Exit::failed) {
    return std::unexpected(cli::Failure{exit, "drill not started: " + std::move(why)});
  }
  [[nodiscard]] std::string what() const { return with_names(fault_->what, node_, partner_); }
  void say(const std::string& text) const {
    if (common_.json) return;
    cli::print(text);
    std::fflush(stdout);
  }
  void tell(const std::string& text) const { announce(common_, number_, std::string(fault_->name), text, seconds(2)); }

  // Prepares everything except the fault. The destructor ends whatever this starts.
  Ready prepare() {
    if (const auto lasts = choose_length(); !lasts) return lasts;
    if (const auto wait_limit = cli::parse_length_us(options_.wait_limit)) {
      wait_limit_ = std::chrono::microseconds(*wait_limit);
    } else {
      return refused("--patience: found \"" + options_.wait_limit + "\"; allowed: 30s, 10m, 2h", Exit::usage);
    }
    std::string target = options_.probe.empty() ? drills_.probe : options_.probe;
    if (target == "none") target.clear();
    if (const auto parsed = parse_probe(target); !target.empty() && !parsed) {
      return refused("invalid probe: " + parsed.error(), Exit::usage);
    }
    auto lock = take_lock(config_.pair.run_dir, number_);
    if (!lock) return refused(lock.error());
    lock_ = std::move(*lock);
    const auto missing = missing_of(readiness(*fault_, config_, observe_pair(common_, drills_)));
    if (!missing.empty()) {
      return refused(fmt::format("pre-checks for {} failed{}", fault_->name, bullet_list(missing)));
    }
    if (const auto sure = confirm(); !sure) return sure;
    if (const auto begun = start_guardians(); !begun) return begun;
    if (const auto asked = target.empty() ? Ready{} : start_probe(target); !asked) return asked;
    return poll_again();
  }

  // Checks again, because the operator may have taken long to confirm.
  Ready poll_again() {
    const PairView view = observe_pair(common_, drills_);
    const auto missing = missing_of(readiness(*fault_, config_, view));
    if (!missing.empty()) {
      return refused(fmt::format("the pair's state changed, and pre-checks for {} now fail{}", fault_->name,
                                 bullet_list(missing)));
    }
    if (fault_->name == "watchdog") device_test_ = std::make_unique<WatchdogTest>(common_, drills_, *view.there);
    if (fault_->name == "power-device") device_test_ = std::make_unique<PowerDeviceTest>(common_, config_, view);
    return {};
  }

  Ready choose_length() {
    lasts_ = fault_->lasts;
    if (!options_.length.empty()) {
      const auto given = cli::parse_length_us(options_.length);
      if (!given || *given <= 0) {
        return refused("--for: found \"" + options_.length + "\"; allowed: 5s, 2m", Exit::usage);
      }
      lasts_ = std::chrono::microseconds(*given);
    }
    if (fault_->name == "resource-fail") {
      // The time until a monitor detects the fault.
      const Duration needed = longest_until_found();
      if (options_.length.empty()) lasts_ = std::max(lasts_, needed);
      if (lasts_ < needed) {
        return refused(fmt::format(
            "hapaird may need {} to detect the failure (monitor_interval_ms and monitor_timeout_ms); increase --for",
            time_text(ms_of(needed))));
      }
    }
    if (lasts_ + kAfterUndo > drills_.longest) {
      return refused(fmt::format("{} would last {}, but drills.longest_ms allows only {}, including {} to undo it",
                                 fault_->name, time_text(ms_of(lasts_)), time_text(ms_of(drills_.longest)),
                                 time_text(ms_of(kAfterUndo))));
    }
    const Duration borne = std::min(config_.takeover.agent_silent, config_.takeover.ccm_silent);
    const bool of_process = fault_->name.starts_with("agent-") || fault_->name == "ccmd-kill";
    if (of_process && lasts_ + seconds(1) >= borne) {
      return refused(
          fmt::format("{1} would be fenced after {0} without hapaird or ccmd (takeover.agent_silent_ms, "
                      "ccm_silent_ms), and this drill would last {2}; reduce --for",
                      time_text(ms_of(borne)), partner_, time_text(ms_of(lasts_))));
    }
    const bool leased =
        config_.arbiter == agent::ArbiterKind::mailbox || config_.arbiter == agent::ArbiterKind::corosync;
    // A lease is renewed after a quarter of its duration.
    const Duration lease = config_.lease.duration * 3 / 4;
    if (fault_->name == "agent-hang" && leased && lasts_ + seconds(1) >= lease) {
      return refused(
          fmt::format("without hapaird, {} keeps its pools for only {} (lease.duration_ms), and this drill would last "
                      "{}; reduce --for",
                      partner_, time_text(ms_of(lease)), time_text(ms_of(lasts_))));
    }
    const auto& stalled = config_.takeover.storage_stalled;
    if (fault_->name == "storage-stall" && stalled && lasts_ + kAfterUndo >= *stalled) {
      return refused(
          fmt::format("{1} would be fenced after {0} of stalled storage (takeover.storage_stalled_ms), and this drill "
                      "would last {2}; reduce --for",
                      time_text(ms_of(*stalled)), partner_, time_text(ms_of(lasts_))));
    }
    return {};
  }
  [[nodiscard]] Duration longest_until_found() const {
    for (const agent::PoolConfig& pool : config_.pools) {
      const agent::ResourceConfig& last = pool.resources.back();
      if (pool.home.view() == partner_) return last.monitor_interval + last.monitor_timeout;
    }
    return {};
  }

  [[nodiscard]] Ready confirm() const {
    const auto sure = confirm_pair(common_, config_, options_.yes,
                                   fmt::format("{}.\nImpact: {}", what(), with_names(fault_->radius, node_, partner_)));
    return sure ? sure : refused(sure.error().text, sure.error().exit);
  }

  Ready start_guardians() {
    // The guardian's time limit is only a fallback. Normally this command undoes the fault earlier.
    const Duration longest = fault_->pools == Pools::stay ? lasts_ + kAfterUndo : drills_.longest;
    const std::vector<std::string> words{"drill",   "inject",   std::string(fault_->name),
                                         "--drill", number_,    "--from",
                                         node_,     "--for-ms", std::to_string(longest / milliseconds(1))};
    std::vector<std::string> there{"hapair"};
    there.insert(there.end(), words.begin(), words.end());
    if (const auto begun = start_guardian(there_, on_partner(drills_, std::move(there)), -1, partner_); !begun)
      return begun;
    auto clock = compare_clocks(*there_);
    if (!clock) return refused(fmt::format("the drill helper on {} exited: {}", partner_, there_->complaint()));
    partner_clock_ = std::move(*clock);
    partner_clock_.boot_id = boot_id_;
    std::vector<std::string> here = words;
    here.insert(here.end(), {"--observer", "--lock-fd", std::to_string(lock_.get())});
    return start_guardian(here_, on_this_node(common_, std::move(here)), lock_.get(), node_);
  }

  Ready start_guardian(std::optional<LineSession>& session, const std::vector<std::string>& words, int inherited,
                       const std::string& where) {
    auto started = LineSession::start(words, inherited);
    if (!started) return refused(started.error());
    // The observer's guardian first asks each fence device, perhaps twice.
    Duration patience = kPartnerTimeout;
    for (const agent::FenceDeviceConfig& device : config_.fencing.devices)
      patience += where == node_ ? 2 * device.timeout : Duration{};
    const auto ready = started->await("ready", patience);
    if (!ready) return refused(fmt::format("cannot start the drill helper on {}: {}", where, started->complaint()));
    if (ready->contains("refused")) return refused(ready->value("refused", std::string()));
    if (!session && where == partner_) boot_id_ = ready->value("boot_id", std::string());
    session.emplace(std::move(*started));
    return {};
  }

  Ready start_probe(const std::string& target) {
    std::istringstream before(options_.probe_at);
    std::vector<std::string> words;
    for (std::string word; before >> word;) words.push_back(word);
    if (words.empty()) {
      words = on_this_node(common_, {"drill", "probe", target});
    } else {
      words.insert(words.end(), {"hapair", "drill", "probe", std::string(kTargetFollows)});
    }
    auto started = LineSession::start(words);
    if (!started) return refused("cannot start the probe: " + started.error());
    probe_.emplace(std::move(*started));
    if (!options_.probe_at.empty()) probe_->send(target);
    const auto clock = compare_clocks(*probe_);
    if (!clock) return refused("the probe exited: " + probe_->complaint());
    if (!options_.probe_at.empty()) probe_ahead_ns_ = clock->ahead_ns;
    pump_for(kSettling);
    const auto ok = std::ranges::count_if(tries_, &Try::ok);
    if (tries_.empty() || ok != static_cast<std::ptrdiff_t>(tries_.size())) {
      return refused(fmt::format("{} is failing before the fault is injected ({} of {} requests succeeded){}{}", target,
                                 ok, tries_.size(), why_not_.empty() ? "" : ": ", why_not_));
    }
    return {};
  }

  void read_probe() {
    if (!probe_) return;
    for (const Json& line : probe_->take()) {
      if (!line.contains("at_ns")) continue;
      tries_.push_back({.at_ns = line.value("at_ns", std::int64_t{0}) - probe_ahead_ns_,
                        .took_ns = line.value("took_us", std::int64_t{0}) * 1000,
                        .ok = line.value("ok", false)});
      why_not_ = line.value("why", why_not_);
    }
  }
  // Reads the guardian's periodic messages, which show until when the partner was running.
  void read_partner() {
    for (const Json& line : there_->take()) note_boot(line);
  }
  void note_boot(const Json& line) {
    if (line.contains("alive_ns")) last_alive_ns_ = line.value("alive_ns", std::int64_t{0}) - partner_clock_.ahead_ns;
  }
  void pump_for(Duration time) {
    const Instant until = clock_.now() + time;
    while (clock_.now() < until) {
      read_probe();
      if (there_) read_partner();
      std::this_thread::sleep_for(milliseconds(5));
    }
  }

  // Starts the guardian that only watches before the one that injects the fault, so that it misses nothing.
  void make_fault() {
    const bool observer_does = fault_->place == Place::observer;
    LineSession& first = observer_does ? *there_ : *here_;
    LineSession& second = observer_does ? *here_ : *there_;
    const std::int64_t behind_ns = observer_does ? 0 : partner_clock_.ahead_ns;
    const std::int64_t began_ns = ns_of(clock_.now());
    if (!started(first)) return;
    second.send("go");
    const auto from = second.await("injecting_ns", kPartnerTimeout);
    if (!from || !from->contains("injecting_ns")) {
      problem_ = "the drill helper did not start: " + second.complaint();
      return;
    }
    fault_ns_ = from->value("injecting_ns", std::int64_t{0}) - behind_ns;
    if (device_test_ && observer_does) fault_ns_ = began_ns;          // the partner has handed its pools over since
    if (fault_->name == "panic" || fault_->name == "reboot") return;  // the node may be gone before it confirms
    await_done(second, behind_ns);
  }
  bool started(LineSession& session) {
    session.send("go");
    await_done(session, 0);
    if (std::exchange(done_ns_, 0) != 0) return true;
    if (problem_.empty()) problem_ = "a drill helper did not start: " + session.complaint();
    fault_ns_ = ns_of(clock_.now());
    return false;
  }
  void await_done(LineSession& session, std::int64_t behind_ns) {
    const Instant until = clock_.now() + (device_test_ ? drills_.longest : kUndoTimeout);
    while (clock_.now() < until) {
      read_probe();
      if (&session != &*there_) read_partner();
      for (const Json& line : session.take()) {
        if (line.contains("failed")) problem_ = line.value("failed", std::string());
        if (line.contains("last_feed_ns"))
          last_feed_ =
              instant_of_ns(line.value("last_feed_ns", std::int64_t{0}) - behind_ns - partner_clock_.uncertain_ns);
        if (line.contains("done_ns")) done_ns_ = line.value("done_ns", std::int64_t{0}) - behind_ns;
      }
      if (done_ns_ != 0 || !problem_.empty() || session.over()) return;
      std::this_thread::sleep_for(milliseconds(1));
    }
    problem_ = "injecting the fault timed out";
  }

  // Waits for the expected result, or for the time limit.
  void follow() {
    if (fault_->pools == Pools::stay) return pump_for(lasts_);
    if (device_test_) {
      if (done_ns_ == 0) return;
      return device_test_->watch(last_feed_.value_or(instant_of_ns(done_ns_)),
                                 instant_of_ns(fault_ns_) + drills_.longest - kAfterUndo, [this] {
                                   pump_for(milliseconds(50));
                                   return instant_of_ns(last_alive_ns_);
                                 });
    }
    const Instant until = clock_.now() + drills_.longest - kAfterUndo;
    while (clock_.now() < until) {
      pump_for(milliseconds(100));
      std::string silence;
      if (!serves_partners_pools(status_here(common_, silence))) continue;
      if (tries_.empty() || tries_.back().ok) return pump_for(lasts_ == Duration{} ? kSettling : lasts_);
    }
  }
  [[nodiscard]] bool serves_partners_pools(const std::optional<Status>& status) const {
    return status && std::ranges::all_of(status->pools(), [this](const control::v1::PoolStatus& pool) {
             return pool.home() != partner_ || pool.state() == agent::PoolState::serving;
           });
  }

  void undo() {
    read_partner();
    undo_by(*there_, fault_->pools != Pools::stay);
    undo_by(*here_, false);
    undone_ns_ = ns_of(clock_.now());
    say(fmt::format("fault undone after {}; waiting for the pair to recover\n",
                    time_text(static_cast<double>(undone_ns_ - fault_ns_) / 1e6)));
  }

  // With `ticks`, the guardian reports continuously, so silence means that it is gone. That check is needed because the
  // connection to a node without power may stay open for minutes.
  void undo_by(LineSession& guardian, bool ticks) {
    guardian.send("undo");
    const Instant until = clock_.now() + kUndoTimeout;
    while (clock_.now() < until && !guardian.over()) {
      for (const Json& line : guardian.take()) {
        note_boot(line);
        if (!line.contains("undone_ns")) continue;
        const std::string problem = line.value("problem", std::string());
        if (!problem.empty() && problem_.empty()) problem_ = "undoing the fault failed: " + problem;
        return;
      }
      if (ticks && clock_.now() - instant_of_ns(last_alive_ns_) > kGoneAfter) return;
      read_probe();
      std::this_thread::sleep_for(milliseconds(1));
    }
  }

  void wait_until_protected() {
    const Instant until = clock_.now() + wait_limit_;
    Recovery recovery(common_, config_, instant_of_ns(fault_ns_),
                      (fault_->pools == Pools::taken || fault_->name == "power-device") && !problem_.empty(),
                      [this](const std::string& what) { tell(fmt::format("drill {}: {}", number_, what)); });
    while (true) {
      const PairView view = observe_pair(common_, drills_);
      not_protected_ = missing_of(protection(config_, view));
      if (device_test_ && !device_test_->record(view) && not_protected_.empty())
        not_protected_ = {device_test_->sentence()};
      if (not_protected_.empty()) protected_ns_ = ns_of(clock_.now());
      if (not_protected_.empty() || clock_.now() >= until) return;
      recovery.look();
      pump_for(milliseconds(300));
    }
  }

  [[nodiscard]] Json records_here() const {
    control::v1::Request request;
    request.mutable_records()->set_since_wall_us(began_us_ - 1'000'000);
    const auto reply = cli::ask(common_, request);
    Json all = Json::array();
    if (!reply) return all;
    for (const auto& record : reply->records().records()) all.push_back(cli::json_of(record));
    return all;
  }
  [[nodiscard]] Json records_there() const {
    const std::int64_t since_s = (clock_.wall_us() - began_us_) / 1'000'000 + 2;
    const auto ran = agent::run_attached(
        on_partner(drills_, {"hapair", "events", "--json", "--since", std::to_string(since_s) + "s"}), kRecordsTimeout);
    Json all = Json::array();
    std::istringstream lines(ran.out);
    for (std::string line; std::getline(lines, line);) {
      Json record = Json::parse(line, nullptr, false);
      if (record.is_object() && record.contains("when_ns")) all.push_back(std::move(record));
    }
    return all;
  }

  // A fence device acts some time after the command. Estimates the moment from the partner's last heartbeat and its
  // guardian's last message.
  void find_power_loss(const Json& records) {
    if (last_alive_ns_ <= fault_ns_) return;
    const std::int64_t ordered_ns = fault_ns_;
    fault_ns_ = done_ns_ = last_alive_ns_;
    for (const Json& record : records) {
      const std::int64_t when_ns = record.value("when_ns", std::int64_t{0});
      if (record.value("kind", std::string()) == "evidence" && when_ns >= ordered_ns) {
        fault_ns_ = std::min(fault_ns_, when_ns);
      }
    }
  }

  Exit conclude() {
    if (probe_) probe_->finish(seconds(1));
    const Json here = records_here();
    if (fault_->name == "power-off" || fault_->name == "reset") find_power_loss(here);
    const Seen seen{.fault_ns = fault_ns_,
                    .undone_ns = undone_ns_,
                    .protected_ns = protected_ns_,
                    .here = here,
                    .there = records_there(),
                    .partner = partner_clock_,
                    .tries = std::move(tries_)};
    const char* user = std::getenv("SUDO_USER");
    const double fault_uncertain_ms = static_cast<double>(std::max(done_ns_ - fault_ns_, std::int64_t{0})) / 1e6;
    Json drill{{"format", kReportFormat},
               {"drill", number_},
               {"pair", config_.pair.pair.text()},
               {"fault", fault_->name},
               {"what", what()},
               {"observer", node_},
               {"partner", partner_},
               {"by", user != nullptr ? user : "root"},
               {"began", fmt::format("{:%Y-%m-%dT%H:%M:%S}", utc(began_us_))},
               {"began_wall_us", began_us_},
               {"took_ms", static_cast<double>(clock_.wall_us() - began_us_) / 1000},
               {"hapair", hapair::version()},
               {"problem", problem_},
               {"fault_uncertain_ms", fault_uncertain_ms},
               {"clock_uncertain_ms", static_cast<double>(partner_clock_.uncertain_ns) / 1e6},
               {"undone_ms", static_cast<double>(undone_ns_ - fault_ns_) / 1e6},
               {"not_protected", not_protected_},
               {"expected", expectation(*fault_, config_)},
               {"measured", measure(*fault_, config_, seen)}};
    if (device_test_) device_test_->add_result(drill);
    const Archive archive(config_.state_dir);
    std::vector<Json> earlier = archive.all();
    std::erase_if(earlier, [&](const Json& other) {
      return other.value("fault", std::string()) != fault_->name ||
             other.value("pair", std::string()) != config_.pair.pair.view();
    });
    judge(drill, earlier);
    const bool ok = drill["ok"].get<bool>();
    tell(fmt::format("drill {} ended {}", number_, ok ? "as expected" : "NOT as expected"));
    const auto kept = archive.keep(drill);
    if (!kept) std::fprintf(stderr, "hapair: cannot save the report: %s\n", kept.error().c_str());
    if (common_.json) {
      cli::print_json(drill);
    } else {
      cli::print("\n" + report_text(drill));
      if (kept) cli::print(fmt::format("\n{0}/report.html, junit.xml, report.json\n", *kept));
    }
    return ok ? Exit::ok : Exit::failed;
  }

  Common common_;
  RunOptions options_;
  const Fault* fault_;
  agent::AgentConfig config_;
  agent::DrillConfig drills_;
  SystemClock clock_;
  std::string node_;
  std::string partner_;
  std::int64_t began_us_;
  std::string number_;
  Duration lasts_{};
  Duration wait_limit_{};
  Fd lock_;
  std::string boot_id_;  // the partner's before the fault
  OtherClock partner_clock_;
  std::int64_t probe_ahead_ns_ = 0;
  std::string why_not_;  // the probe's last error
  std::optional<LineSession> there_;
  std::optional<LineSession> here_;
  std::optional<LineSession> probe_;
  std::unique_ptr<DeviceTest> device_test_;
  std::optional<Instant> last_feed_;
  std::vector<Try> tries_;
  std::int64_t fault_ns_ = 0;
  std::int64_t done_ns_ = 0;
  std::int64_t last_alive_ns_ = 0;
  std::int64_t undone_ns_ = 0;
  std::int64_t protected_ns_ = 0;
  std::string problem_;
  std::vector<std::string> not_protected_;
};

}  // namespace

Exit run(const Common& common, const RunOptions& options) {
  std::signal(SIGPIPE, SIG_IGN);  // the next read detects that `hapair drill inject` has exited
  if (options.fault == kAcceptance) return accept(common, options);
  const auto fault = find_fault(options.fault);
  if (!fault) return cli::complain(common, fault.error());
  auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  return Drill(common, options, **fault, std::move(*setting)).run();
}

}  // namespace hapair::drills
