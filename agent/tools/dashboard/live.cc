#include "agent/tools/dashboard/live.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "agent/tools/dashboard/decisions.h"
#include "agent/tools/render/otherwise.h"
#include "ccm/base/check.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"

namespace hapair::dashboard {
namespace {

using control::v1::Request;
using std::chrono::milliseconds;

constexpr Duration kAtMostEvery = milliseconds(40);  // the shortest time between two requests to hapaird
constexpr Duration kPollTimeout = std::chrono::seconds(3);
constexpr Duration kRetry = milliseconds(250);
constexpr Duration kIdlePace = std::chrono::seconds(1);
constexpr Duration kFleetPace = std::chrono::seconds(2);  // the interval at which the nodes report
constexpr std::size_t kSamples = 120;
constexpr std::int64_t kBetweenSamplesNs = 950'000'000;
constexpr Duration kRefreshTimeout = std::chrono::seconds(2);
constexpr int kRecordsKept = 4096;  // as many as hapaird keeps
constexpr std::string_view kHeaders =
    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nCache-Control: no-store\r\nX-Accel-Buffering: no\r\n"
    "X-Content-Type-Options: nosniff\r\nCross-Origin-Resource-Policy: same-origin\r\nConnection: close\r\n\r\n";

// `line` ends with a newline, and has no other.
std::string event_of(std::string_view name, const std::string& line) {
  return "event: " + std::string(name) + "\ndata: " + line + "\n";
}

}  // namespace

Live::Live(LiveOptions options) : options_(std::move(options)), wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  HAPAIR_CHECK(wake_.valid(), "no eventfd");
  seen_.line = cli::line_of({{"error", "hapaird has not been queried yet"}});
  thread_ = std::thread([this] { run(); });
}

Live::~Live() {
  ending_ = true;
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

Live::Seen Live::fresh() {
  std::unique_lock lock(mutex_);
  const std::uint64_t mine = ++wanted_;
  ::eventfd_write(wake_.get(), 1);
  answered_.wait_for(lock, kRefreshTimeout, [&] { return served_ >= mine; });
  if (served_ >= mine) return seen_;
  return {.there = false, .line = cli::line_of({{"error", "hapaird did not answer within 2 s"}})};
}

std::optional<std::string> Live::why(std::uint64_t decision) {
  const std::scoped_lock lock(mutex_);
  const cli::Json json = cli::why_json(records_, decision, arbiter_);
  if (json["records"].empty()) return std::nullopt;
  return cli::line_of(json);
}

bool Live::reserve_page() {
  if (++pages_open_ <= options_.most_pages) return true;
  --pages_open_;
  return false;
}

void Live::take(Wire wire) {
  {
    const std::scoped_lock lock(mutex_);
    arrived_.push_back(std::move(wire));
  }
  ::eventfd_write(wake_.get(), 1);
}

void Live::run() {
  while (!ending_) {
    const Instant now = clock_.now();
    if (!agent_ && now >= retry_at_) follow(now);
    if (agent_) take_replies(now);
    if (agent_ && asked_at_ && now - *asked_at_ > kPollTimeout) {
      lose(now, {cli::Exit::failed,
                 "hapaird accepted the connection but does not answer; it appears hung, and systemd's watchdog should "
                 "restart it"});
    }
    take_new_pages();
    if (agent_ && !asked_at_ && next_due() <= now) ask(now);
    wait(next_due());
  }
}

void Live::follow(Instant now) {
  retry_at_ = now + kRetry;
  auto client = cli::ControlClient::connect(options_.socket, std::chrono::seconds(1));
  if (!client) return lose(now, client.error());
  agent_.emplace(std::move(*client));
  Request request;
  request.mutable_follow()->mutable_filter();
  agent_->send(std::move(request));
  ask(now);
}

// Reports a lost hapaird. It repeats while hapaird is down, which shows the browsers that the dashboard is alive.
void Live::lose(Instant now, const cli::Failure& failure) {
  agent_.reset();
  asked_at_.reset();
  retry_at_ = now + kRetry;
  fleet_due_ = {};
  news_ = true;
  status_event_ = event_of("away", cli::line_of({{"error", failure.text}}));
  {
    const std::scoped_lock lock(mutex_);
    asked_for_ = wanted_;
  }
  publish(false, {{"error", failure.text}});
  update_pages();
}

void Live::ask(Instant now) {
  Request request;
  request.mutable_status();
  {
    const std::scoped_lock lock(mutex_);
    asked_for_ = wanted_;
  }
  agent_->send(std::move(request));
  asked_at_ = last_ask_ = now;
  news_ = false;
  if (pages_.empty() || now < fleet_due_) return;
  fleet_due_ = now + kFleetPace;
  Request fleet;
  fleet.mutable_fleet();
  agent_->send(std::move(fleet));
}

void Live::take_replies(Instant now) {
  while (true) {
    auto reply = agent_->take();
    if (!reply) return lose(now, reply.error());
    if (!*reply) return;
    if ((*reply)->has_status()) take_status((*reply)->status());
    if ((*reply)->has_fleet()) take_fleet((*reply)->fleet(), now);
    if ((*reply)->has_records()) take_records(*(*reply)->mutable_records());
    if ((*reply)->has_followed()) {
      const std::scoped_lock lock(mutex_);
      records_.mutable_records()->Add(std::move(*(*reply)->mutable_followed()));
      const int surplus = records_.records_size() - kRecordsKept;
      // Trim in batches, because each deletion moves all remaining events.
      if (surplus > kRecordsKept / 8) records_.mutable_records()->DeleteSubrange(0, surplus);
      news_ = decisions_old_ = true;
    }
  }
}

void Live::take_records(control::v1::RecordsReply& records) {
  const std::scoped_lock lock(mutex_);
  records_ = std::move(records);
  decisions_old_ = true;
}

void Live::take_status(const control::v1::StatusReply& status) {
  asked_at_.reset();
  const cli::Json json = cli::json_of(status);
  publish(true, json);
  {
    const std::scoped_lock lock(mutex_);
    arbiter_ = status.arbiter();
  }
  sample(status);
  if (pages_.empty()) return;
  status_event_ = event_of("status", cli::line_of(json));
  if (decisions_old_) {
    decisions_old_ = false;
    const std::scoped_lock lock(mutex_);
    note(kDecisions, event_of("decisions", cli::line_of(decisions_json(records_))));
  }
  update_pages();
}

// If corosync.fleet is off, stop polling it. The setting can change only when hapaird restarts.
void Live::take_fleet(const control::v1::FleetReply& fleet, Instant now) {
  if (!fleet.on()) fleet_due_ = now + std::chrono::hours(24);
  note(kFleet, event_of("fleet", cli::line_of(cli::json_of(fleet))));
}

void Live::note(Seldom what, std::string event) {
  Told& reported = seldom_.at(what);
  if (reported.event == event) return;
  reported.event = std::move(event);
  ++reported.number;
}

void Live::sample(const control::v1::StatusReply& status) {
  if (status.now_ns() < sampled_ns_) samples_.clear();  // the clock restarted at a reboot
  if (status.now_ns() < sampled_ns_ + kBetweenSamplesNs && !samples_.empty()) return;
  sampled_ns_ = status.now_ns();
  cli::Json trips = cli::Json::object();
  const auto note = [&trips](const std::string& name, bool well, std::uint64_t round_trip_ns) {
    trips[name] = well && round_trip_ns > 0 ? cli::Json(round_trip_ns) : cli::Json(nullptr);
  };
  for (const auto& rail : status.ccm().rails()) {
    note("rail " + rail.name(), rail.handshake() == ccm::HandshakeState::connected, rail.round_trip_ns());
  }
  for (const auto& network : status.ccm().networks()) {
    note("network " + network.name(), network.state() == ccm::NetworkState::beats, network.round_trip_ns());
  }
  samples_.push_back({{"now_ns", status.now_ns()},
                      {"suspicion", status.partner_status().suspicion()},
                      {"round_trips_ns", std::move(trips)}});
  if (samples_.size() > kSamples) samples_.pop_front();
}

void Live::publish(bool there, const cli::Json& json) {
  {
    const std::scoped_lock lock(mutex_);
    seen_ = {.there = there, .line = cli::line_of(json)};
    served_ = asked_for_;
  }
  answered_.notify_all();
}

void Live::update_pages() {
  std::erase_if(pages_, [this](Page& page) {
    if (tell(page)) return false;
    --pages_open_;
    return true;
  });
}

// Returns false if the browser is gone or must be disconnected.
bool Live::tell(Page& page) {
  if (!page.rest.empty()) {
    const auto sent = page.wire.write_some(page.rest);
    if (!sent) return false;
    page.rest.erase(0, *sent);
    if (!page.rest.empty()) {
      if (++page.missed < options_.most_missed) return true;
      ++let_go_;
      return false;
    }
  }
  page.missed = 0;
  std::string seldom;
  for (std::size_t i = 0; i < kSeldom; ++i) {
    if (page.reported.at(i) == seldom_.at(i).number) continue;
    page.reported.at(i) = seldom_.at(i).number;
    seldom += seldom_.at(i).event;
  }
  const std::string both = seldom.empty() ? std::string() : seldom + status_event_;
  const std::string& events = seldom.empty() ? status_event_ : both;
  const auto sent = page.wire.write_some(events);
  if (!sent) return false;
  page.rest = events.substr(*sent);
  return true;
}

void Live::take_new_pages() {
  std::list<Wire> arrived;
  {
    const std::scoped_lock lock(mutex_);
    arrived.swap(arrived_);
  }
  if (arrived.empty()) return;
  const std::string begin = std::string(kHeaders) + "retry: 1000\n" + event_of("greeting", options_.greeting) +
                            event_of("history", cli::line_of(cli::Json(samples_)));
  for (Wire& wire : arrived) {
    Page page{.wire = std::move(wire)};
    page.rest = begin;
    pages_.push_back(std::move(page));
  }
  news_ = true;  // poll soon, so that the new pages get a status
}

// When to poll hapaird, or to reconnect.
Instant Live::next_due() const {
  if (!agent_) return retry_at_;
  if (asked_at_) return *asked_at_ + kPollTimeout + milliseconds(1);
  const std::scoped_lock lock(mutex_);
  if ((news_ && !pages_.empty()) || served_ != wanted_) return last_ask_ + kAtMostEvery;
  return last_ask_ + (pages_.empty() ? kIdlePace : options_.pace);
}

void Live::wait(Instant until) {
  std::vector<pollfd> waiting{{wake_.get(), POLLIN, 0}, {agent_ ? agent_->fd() : -1, POLLIN, 0}};
  for (const Page& page : pages_) {
    const bool writes = page.wire.wants_to_write();
    waiting.push_back({page.wire.fd(), static_cast<short>(POLLIN | (writes ? POLLOUT : 0)), 0});
  }
  const Duration left = std::max(until - clock_.now(), Duration::zero());
  const timespec time{.tv_sec = left / std::chrono::seconds(1), .tv_nsec = (left % std::chrono::seconds(1)).count()};
  if (::ppoll(waiting.data(), waiting.size(), &time, nullptr) <= 0) return;
  eventfd_t ignored = 0;
  if (waiting[0].revents != 0) ::eventfd_read(wake_.get(), &ignored);
  std::size_t i = 2;
  std::erase_if(pages_, [&](Page& page) {
    const short events = waiting[i++].revents;
    bool open = (events & (POLLIN | POLLHUP | POLLERR)) == 0 || page.wire.drain();
    if (open && (events & POLLOUT) != 0 && !page.rest.empty()) {
      const auto sent = page.wire.write_some(page.rest);
      open = sent.has_value();
      if (open) page.rest.erase(0, *sent);
    }
    if (!open) --pages_open_;
    return !open;
  });
}

}  // namespace hapair::dashboard
