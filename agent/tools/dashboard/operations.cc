#include "agent/tools/dashboard/operations.h"

#include <algorithm>
#include <map>
#include <set>
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/dashboard/access.h"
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

std::expected<control::v1::CommandReply, cli::Failure> clean_up(const cli::Common& contact, Request request,
                                                                const control::v1::PoolStatus& pool) {
  const std::string only = request.operation().resource();
  std::string partner_problem;
  control::v1::CommandReply answer;
  answer.set_reason(pool.name() + " has no such resource");
  for (const control::v1::ResourceStatus& resource : pool.resources()) {
    if (!only.empty() && resource.name() != only) continue;
    request.mutable_operation()->set_resource(resource.name());
    const auto own = cli::ask(contact, request);
    if (!own) return std::unexpected(own.error());
    answer = own->command();
    if (!answer.accepted()) return answer;
    if (!partner_problem.empty()) continue;
    const auto theirs = cli::ask_partner_daemon(contact, request);
    if (!theirs || !theirs->command().accepted())
      partner_problem = theirs ? theirs->command().reason() : theirs.error().text;
  }
  if (!answer.accepted()) return answer;
  answer.set_decision(0);
  answer.set_reason(partner_problem.empty() ? "both nodes have forgotten the failures"
                                            : "only this node has forgotten the failures: " + partner_problem);
  return answer;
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

std::expected<Order, std::string> order_in(const std::string& route, const std::string& body) {
  if (route == "operation") {
    auto request = operation_asked(body);
    if (!request) return std::unexpected(request.error());
    return Order{nlohmann::json::parse(body).value("action", ""), std::move(*request)};
  }
  if (route != "takeover" && route != "giveback") return std::unexpected("there is no such operation");
  const PoolsAsked asked = pools_asked(body);
  if (!asked.problem.empty()) return std::unexpected(asked.problem);
  Order order{route, {}};
  (route == "takeover" ? order.request.mutable_takeover()->mutable_pools()
                       : order.request.mutable_giveback()->mutable_pools())
      ->Add(asked.pools.begin(), asked.pools.end());
  return order;
}

std::expected<control::v1::CommandReply, cli::Failure> run_order(const cli::Common& contact,
                                                                 const control::v1::StatusReply& status,
                                                                 const Request& request) {
  const std::string& action = request.operation().action();
  const auto pool = std::ranges::find(status.pools(), request.operation().pool(), &control::v1::PoolStatus::name);
  const bool known = pool != status.pools().end();
  if (known && action == "resource-cleanup") return clean_up(contact, request, *pool);
  const bool remote = known && action == "resource-restart" && pool->partner_state() == agent::PoolState::serving;
  const auto reply = remote ? cli::ask_partner_daemon(contact, request) : cli::ask(contact, request);
  if (!reply) return std::unexpected(reply.error());
  control::v1::CommandReply answer = reply->command();
  if (remote) answer.set_decision(0);  // it is not in this node's event log
  return answer;
}

}  // namespace hapair::dashboard
