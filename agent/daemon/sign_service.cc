#include "agent/daemon/sign_service.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "agent/config/reservation_config.h"
#include "agent/core/model/mailbox_sharing.h"
#include "agent/types/reservation/orders.h"

namespace hapair::agent {
namespace {

constexpr Duration kSignTimeout = std::chrono::seconds(10);

int code_of(const ProcessResult& result) {
  return result.end == ProcessResult::End::exited ? result.code : kReserveFailed;
}

SignGiven sign_in(const ProcessResult& result) {
  using Result = SignGiven::Result;
  const int code = code_of(result);
  return {code == kReserveDone        ? Result::given
          : code == kReserveNotHeld   ? Result::no_disks
          : code == kReservePreempted ? Result::preempted
                                      : Result::failed};
}

SignsRead reading_in(const ProcessResult& result) {
  const int code = code_of(result);
  if (code != kReserveDone && code != kReserveDegraded) return {};
  SignsRead reading{.reach = code == kReserveDone ? SignsRead::Reach::all : SignsRead::Reach::some};
  std::uint64_t count = 0;
  if (std::from_chars(result.err.data(), result.err.data() + result.err.size(), count).ec == std::errc())
    reading.count = count;
  return reading;
}

}  // namespace

SignService::SignService(const Clock& clock, ProcessRunner& runner, const AgentConfig& config, PartnerLink& link,
                         std::function<void(const Event&)> step)
    : clock_(clock), runner_(runner), config_(config), link_(link), step_(std::move(step)) {}

ProcessSpec SignService::call(const char* action) const {
  ProcessSpec spec{.argv = {config_.places.reserve_program, action},
                   .environment = {"LC_ALL=C"},
                   .input = "",
                   .timeout = kSignTimeout,
                   .what = "signs of life on the disks",
                   .urgent = true};
  const std::vector<std::string> arguments = arguments_for_all_disks(config_);
  spec.argv.insert(spec.argv.end(), arguments.begin(), arguments.end());
  return spec;
}

void SignService::give() {
  giving_ = runner_.run(call("pulse"), [this](const ProcessResult& result) {
    const auto ended = std::move(giving_);  // keeps this callback alive until it returns
    step_(sign_in(result));
  });
}

void SignService::read() {
  reading_ = runner_.run(call("listen"), [this](const ProcessResult& result) {
    const auto ended = std::move(reading_);
    link_.look();  // read the latest heartbeats, because this result may start a fence
    poll_mailbox();
    step_(reading_in(result));
  });
}

void SignService::poll_mailbox() {
  const auto is_disk = [](const ccm::NetworkConfig& network) { return !network.device.empty(); };
  const auto disks = std::ranges::count_if(config_.pair.networks, is_disk);
  if (disks == 0) return;
  const auto self = link_.own_ccm();
  int reached = 0;
  int heard = 0;
  int shared = 0;
  int never_shared = 0;
  std::uint64_t late = 0;
  for (std::size_t i = 0; self && i < std::min<std::size_t>(self->network_count, self->networks.size()); ++i) {
    if (self->networks.at(i).is_disk == 0) continue;
    const ccm::NetworkState state = ccm::state_of(self->networks.at(i), clock_.now());
    if (state != ccm::NetworkState::unsent) ++reached;
    if (state == ccm::NetworkState::beats) ++heard;
    const auto& disk = self->networks.at(i);
    if (has_shown_partner(disk.heard)) ++shared;
    if (state == ccm::NetworkState::silent && has_never_shown_partner(disk.sent, disk.pace_us, disk.heard))
      ++never_shared;
    late += self->networks.at(i).refused.at(static_cast<std::size_t>(ccm::BeatRefusal::late));
  }
  MailboxSeen seen{.reached = reached > disks / 2, .partner_heard = heard > disks / 2, .late_beats = late};
  if (shared > disks / 2) seen.sharing = MailboxSeen::Sharing::shown;
  if (never_shared > disks / 2) seen.sharing = MailboxSeen::Sharing::not_shown;
  if (std::exchange(mailbox_, seen) != seen) step_(seen);
}

}  // namespace hapair::agent
