// The commands behind fence_hapair; see cluster_commands.h.
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>

#include "agent/config/policy_config.h"
#include "agent/proof/fencing/partner_fence.h"
#include "agent/tools/cli/pacemaker/cluster_commands.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::Request;
using control::v1::StatusReply;

constexpr useconds_t kFencePollUs = 50'000;
constexpr std::uint32_t kFenceReplyMarginS = 3;

// An empty name means the partner.
std::optional<Failure> not_the_partner(const StatusReply& status, const std::string& node) {
  if (node.empty() || node == status.partner() || node == status.partner_in_cluster()) return std::nullopt;
  return Failure{Exit::failed, fmt::format("cannot fence {0}: in pair {1}, {3} can reset only {2}", node, status.pair(),
                                           status.partner(), status.node())};
}

bool is_seen(const StatusReply& status) {
  const std::string& verdict = status.partner_status().verdict();
  return !verdict.empty() && verdict != heartbeat::Verdict::unknown && verdict != heartbeat::Verdict::unproven &&
         verdict != heartbeat::Verdict::unreachable;
}

bool has_rail(const StatusReply& status) {
  const auto& rails = status.ccm().rails();
  return std::ranges::any_of(rails,
                             [](const auto& rail) { return rail.handshake() == ccm::HandshakeState::connected; });
}

}  // namespace

Exit fence_partner(const Common& common, const std::string& node, std::uint32_t timeout_s) {
  const SystemClock clock;
  const Instant end = clock.now() + std::chrono::seconds(timeout_s);
  const auto before = status_of(common);
  if (!before) return complain(common, before.error());
  if (const auto wrong = not_the_partner(*before, node)) return complain(common, *wrong);
  Request request;
  request.mutable_cluster_fence()->set_seconds(timeout_s + kFenceReplyMarginS);
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  if (!reply->command().accepted()) {
    return complain(common, {Exit::failed, "refused: " + reply->command().reason()});
  }
  while (true) {
    const auto status = status_of(common);
    if (!status) return complain(common, status.error());
    const std::string& state = status->cluster_fence().state();
    if (status->cluster_fence().number() != reply->command().decision()) {
      return complain(common, {Exit::failed, "the request was replaced by a later one, or hapaird restarted"});
    }
    if (state == agent::PartnerFence::State::done) {
      const std::string& reason = status->cluster_fence().reason();
      if (common.json) {
        print_json({{"node", status->partner()}, {"result", reason}});
      } else {
        print(reason + "\n");
      }
      return Exit::ok;
    }
    if (state == agent::PartnerFence::State::failed)
      return complain(common, {Exit::failed, status->cluster_fence().reason()});
    if (clock.now() >= end) {
      return complain(
          common, {Exit::failed, fmt::format("{1} did not report a new boot ID within {0} s (the reset order is {2})",
                                             timeout_s, status->partner(), state)});
    }
    ::usleep(kFencePollUs);
  }
}

Exit partner_power(const Common& common, const std::string& node) {
  const auto status = status_of(common);
  if (!status) return complain(common, status.error());
  if (const auto wrong = not_the_partner(*status, node)) return complain(common, *wrong);
  if (is_seen(*status)) {
    if (common.json) print_json({{"node", status->partner()}, {"runs", true}});
    return Exit::ok;
  }
  const std::string& verdict = status->partner_status().verdict();
  return complain(common, {Exit::failed, fmt::format("cannot tell whether {} is running: it is {}", status->partner(),
                                                     verdict.empty() ? "unknown" : verdict)});
}

Exit list_partner(const Common& common) {
  const auto status = status_of(common);
  if (!status) return complain(common, status.error());
  if (status->partner_in_cluster().empty()) return fence_monitor(common);  // prints the reason
  if (common.json) {
    print_json({{"nodes", Json::array({status->partner_in_cluster()})}});
  } else {
    print(status->partner_in_cluster() + "\n");
  }
  return Exit::ok;
}

Exit fence_monitor(const Common& common) {
  const auto status = status_of(common);
  if (!status) return complain(common, status.error());
  if (status->arbiter() != agent::ArbiterKind::pacemaker) {
    return complain(
        common, {Exit::failed,
                 fmt::format("this node's arbiter is \"{}\"; fence_hapair needs \"pacemaker\"", status->arbiter())});
  }
  if (!status->ccm().running()) {
    return complain(common, {Exit::failed, "ccmd is not running on this node, so no reset order can be sent"});
  }
  // An absent partner cannot be sent an order, but that is not a fault of the device.
  if (is_seen(*status) && !has_rail(*status)) {
    return complain(common, {Exit::failed,
                             fmt::format("no rail to {} is connected, so no reset order can be sent; run: hapair rails",
                                         status->partner())});
  }
  if (common.json) print_json({{"node", status->partner()}, {"can_be_told", true}});
  return Exit::ok;
}

}  // namespace hapair::cli
