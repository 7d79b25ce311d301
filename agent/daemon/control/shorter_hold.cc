#include "agent/daemon/control/shorter_hold.h"

#include <chrono>
#include <map>
#include <string_view>

#include "agent/core/model/inhibition.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/time.h"

namespace hapair::agent {
namespace {

// In the terms of the message Hold.
struct RequestedHold {
  std::string kind;
  std::string subject;
  std::chrono::seconds length{};
};

RequestedHold requested_hold(const control::v1::Request& request, const std::string& node) {
  if (request.has_inhibit()) {
    const std::string& what = request.inhibit().what();
    return {what == Inhibited::maintenance ? what : "no-" + what, node,
            std::chrono::seconds(request.inhibit().seconds())};
  }
  static const std::map<std::string_view, std::string> kPoolHolds{
      {"pool-stop", "stopped"}, {"pool-move", "pinned"}, {"pool-maintenance-on", "pool-maintenance"}};
  const control::v1::OperationRequest& operation = request.operation();
  const std::chrono::seconds length(operation.seconds());
  if (operation.action() == "standby-on")
    return {"standby", operation.node().empty() ? node : operation.node(), length};
  const auto found = kPoolHolds.find(operation.action());
  return {found == kPoolHolds.end() ? "" : found->second, operation.pool(), length};
}

}  // namespace

bool may_shorten_hold(const control::v1::Request& request) {
  return (request.inhibit().seconds() != 0 && !request.inhibit().shorten()) ||
         (request.operation().seconds() != 0 && !request.operation().shorten());
}

std::string shorter_hold_refusal(const control::v1::Request& request, const control::v1::StatusReply& status) {
  const RequestedHold wanted = requested_hold(request, status.node());
  for (const control::v1::Hold& hold : status.health().holds()) {
    if (hold.kind() != wanted.kind || hold.subject() != wanted.subject) continue;
    if (hold.has_left_ns() && Duration(hold.left_ns()) <= wanted.length) continue;
    std::string text = hold.text() + (hold.has_left_ns() ? " for longer than that" : " without a time limit");
    if (!hold.by().empty()) text += ", by " + hold.by();
    if (!hold.reason().empty()) text += ": \"" + hold.reason() + "\"";
    return text + ". End that hold first" + (request.without_options() ? "" : ", or run the command with --shorten");
  }
  return {};
}

}  // namespace hapair::agent
