#include "agent/tools/drills/recovery.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>
#include <utility>
#include <vector>

#include "agent/core/model/moving.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/drills/setting.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

using control::v1::PoolStatus;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kRecoveryPoll = milliseconds(500);
constexpr Duration kLate = seconds(5);  // an automatic giveback is overdue after this
constexpr Duration kPowerOnTimeout = seconds(10);

std::expected<void, std::string> ask_for_giveback(const cli::Common& common, const std::vector<std::string>& pools) {
  control::v1::Request request;
  for (const std::string& pool : pools) request.mutable_giveback()->add_pools(pool);
  const auto reply = cli::ask(common, request);
  if (!reply) return std::unexpected(reply.error().text);
  if (!reply->command().accepted()) return std::unexpected("the giveback was refused: " + reply->command().reason());
  return {};
}

}  // namespace

bool may_be_fencing(const Status& status) {
  return std::ranges::any_of(status.pools(), [](const PoolStatus& pool) {
    return pool.state() == agent::PoolState::claiming || pool.state() == agent::PoolState::fencing;
  });
}

Recovery::Recovery(const cli::Common& common, const agent::AgentConfig& config, Instant since, bool owes_power,
                   Notify tell)
    : common_(common),
      partner_(config.pair.partner.text()),
      goes_by_itself_(config.giveback.automatic ? config.giveback.stable + kLate : Duration{}),
      power_(config.fencing),
      notify_(std::move(tell)),
      fence_seen_ns_(ns_of(since)),
      owes_power_(owes_power) {}

bool Recovery::look() {
  const Instant now = clock_.now();
  if (now < next_) return false;
  next_ = now + kRecoveryPoll;
  std::string silence;
  const std::optional<Status> status = status_here(common_, silence);
  if (!status) {
    if (!silent_since_) silent_since_ = now;
    if (owes_power_ && now - *silent_since_ >= kSilenceTimeout) give_power({});
    return false;
  }
  silent_since_.reset();
  if (!status->inhibitions().empty()) return true;
  if (status->partner_status().verdict() != heartbeat::Verdict::alive) {
    alive_since_.reset();
    if (!may_be_fencing(*status)) give_power(status->last_fence());
    return false;
  }
  if (!alive_since_) alive_since_ = now;
  const bool at_home = std::ranges::all_of(status->pools(), [this](const PoolStatus& pool) {
    return pool.home() != partner_ || pool.state() == agent::PoolState::elsewhere;
  });
  if (!at_home && now - *alive_since_ >= goes_by_itself_) send_home(*status);
  return at_home;
}

void Recovery::give_power(const control::v1::FenceStatus& fence) {
  const bool fenced = fence.when_ns() > fence_seen_ns_ && fence.result() == agent::FenceResult::confirmed;
  if ((!owes_power_ && !fenced) || !power_.reachable()) return;
  const auto done = power_.on_again(kPowerOnTimeout);
  if (!done) return;  // retried at the next call
  owes_power_ = false;
  fence_seen_ns_ = std::max(fence_seen_ns_, fence.when_ns());
  if (*done) notify_(fmt::format("{} was powered on again", partner_));
}

void Recovery::send_home(const Status& status) {
  for (const PoolStatus& pool : status.pools()) {
    const std::string& name = pool.name();
    if (pool.home() != partner_ || pool.state() != agent::PoolState::serving || !asked_.insert(name).second) continue;
    const auto asked = ask_for_giveback(common_, {name});
    notify_(fmt::format("{} was not given back automatically: {}", name, asked ? "giveback requested" : asked.error()));
  }
}

void Recovery::until_well(Duration wait_limit) {
  const Instant until = clock_.now() + wait_limit;
  while (!look() && clock_.now() < until) std::this_thread::sleep_for(kRecoveryPoll);
}

std::expected<void, std::string> send_pools_home(const cli::Common& common, const std::string& partner,
                                                 Duration wait_limit) {
  const SystemClock clock;
  const Instant until = clock.now() + wait_limit;
  while (true) {
    std::string silence;
    const std::optional<Status> status = status_here(common, silence);
    std::vector<std::string> served;
    bool comes = !status;
    for (int i = 0; status && i < status->pools_size(); ++i) {
      const PoolStatus& pool = status->pools(i);
      if (pool.home() != partner) continue;
      if (pool.state() == agent::PoolState::serving) served.push_back(pool.name());
      comes |= agent::is_arriving(pool.state());
    }
    if (!comes && served.empty()) return {};
    if (!comes) return ask_for_giveback(common, served);
    if (clock.now() >= until) {
      return std::unexpected(silence.empty() ? std::string("a takeover is still in progress") : silence);
    }
    std::this_thread::sleep_for(milliseconds(100));
  }
}

}  // namespace hapair::drills
