#include "agent/tools/dashboard/operations.h"

#include <algorithm>
#include <map>
#include <set>
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/render/merged_history.h"
#include "ccm/base/enum_text.h"

namespace hapair::dashboard {
namespace {

using control::v1::Request;
using KeySet = std::set<std::string>;

// The keys that each action may have, beside "action".
const std::map<std::string, KeySet> kOperationKeys{
    {"pool-stop", {"pool", "reason", "seconds"}},
    {"pool-start", {"pool"}},
    {"pool-move", {"pool", "node", "reason", "seconds"}},
    {"pool-clear", {"pool"}},
    {"pool-maintenance-on", {"pool", "reason", "seconds"}},
    {"pool-maintenance-off", {"pool"}},
    {"standby-on", {"node", "reason", "seconds"}},
    {"standby-off", {"node"}},
    {"resource-restart", {"pool", "resource"}},
    {"resource-cleanup", {"pool", "resource"}},
    {"maintenance-on", {"reason", "seconds"}},
    {"maintenance-off", {}},
    {"fence-test", {}},
};

std::string operation_problem(const nlohmann::json& json) {
  constexpr std::uint64_t kMostSeconds = 3650ULL * 86400;
  if (!json.is_object() || !json.contains("action") || !json["action"].is_string())
    return "expected an object with \"action\"";
  const auto keys = kOperationKeys.find(json["action"].get<std::string>());
  if (keys == kOperationKeys.end()) return "unknown action";
  for (const auto& [key, value] : json.items()) {
    if (key != "action" && !keys->second.contains(key)) return "this action has an unexpected key";
    if (key == "seconds" ? !value.is_number_unsigned() || value.get<std::uint64_t>() > kMostSeconds
                         : !value.is_string())
      return "\"" + key + "\" has an invalid value";
  }
  if (keys->first == "maintenance-on" && json.value("reason", "").empty()) return "maintenance needs a reason";
  if (keys->second.contains("node") && json.value("node", "").empty()) return "this action needs \"node\"";
  return {};
}

bool partner_serves(const cli::Common& common, const std::string& name) {
  const cli::OptionalStatus status = cli::optional_status(common);
  return status && std::ranges::any_of(status->pools(), [&name](const auto& pool) {
           return pool.name() == name && pool.partner_state() == agent::PoolState::serving;
         });
}

cli::Common contact_at(const std::string& socket) {
  cli::Common common;
  common.socket = socket;
  return common;
}

}  // namespace

std::expected<Request, std::string> operation_asked(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  if (std::string problem = operation_problem(json); !problem.empty()) return std::unexpected(std::move(problem));
  const std::string action = json["action"];
  Request request;
  if (action == "fence-test") {
    request.mutable_fence_test();
  } else if (action == "maintenance-off") {
    request.mutable_allow()->set_what("maintenance");
  } else if (action == "maintenance-on") {
    request.mutable_inhibit()->set_what("maintenance");
    request.mutable_inhibit()->set_reason(json.value("reason", ""));
    agent::set_cause(*request.mutable_inhibit(), agent::HoldCause::operator_);
    request.mutable_inhibit()->set_seconds(json.value("seconds", 0U));
  } else {
    control::v1::OperationRequest& operation = *request.mutable_operation();
    operation.set_action(action);
    operation.set_pool(json.value("pool", ""));
    operation.set_node(json.value("node", ""));
    operation.set_resource(json.value("resource", ""));
    operation.set_reason(json.value("reason", ""));
    agent::set_cause(operation, agent::HoldCause::operator_);
    operation.set_seconds(json.value("seconds", 0U));
  }
  return request;
}

std::expected<control::v1::CommandReply, cli::Failure> run_operation(const std::string& socket,
                                                                     const Request& request) {
  const cli::Common common = contact_at(socket);
  const std::string& action = request.operation().action();
  const bool remote = action == "resource-restart" && partner_serves(common, request.operation().pool());
  const auto reply = remote ? cli::ask_partner_daemon(common, request) : cli::ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  control::v1::CommandReply answer = reply->command();
  if (remote) answer.set_decision(0);  // it is not in this node's event log
  if (action == "resource-cleanup" && answer.accepted()) {
    const auto theirs = cli::ask_partner_daemon(common, request);
    answer.mutable_reason()->append(
        "; " + (theirs ? theirs->command().reason() : "not on the partner: " + theirs.error().text));
  }
  return answer;
}

std::expected<cli::Json, cli::Failure> recent_events(const std::string& socket) {
  constexpr std::uint32_t kEventsPerNode = 50;
  const cli::Common common = contact_at(socket);
  Request request;
  request.mutable_records()->set_last(kEventsPerNode);
  const auto own = cli::ask(common, request);
  if (!own) return std::unexpected(own.error());
  const std::int64_t asked_us = SystemClock().wall_us();
  auto theirs = cli::ask_partner_daemon(common, request);
  if (theirs) cli::align_clock(*theirs->mutable_records(), asked_us, SystemClock().wall_us());
  cli::Json events = cli::Json::array();
  for (const cli::NodeEvent& event :
       cli::merge_events(own->records(), theirs ? theirs->records() : control::v1::RecordsReply())) {
    events.push_back(cli::json_of(event.record));
    events.back()["node"] = event.node;
  }
  return cli::Json{{"events", std::move(events)}, {"problem", theirs ? "" : theirs.error().text}};
}

}  // namespace hapair::dashboard
