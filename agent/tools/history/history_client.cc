#include "agent/tools/history/history_client.h"

#include <algorithm>
#include <future>
#include <thread>

namespace hapair::cli {
namespace {

std::expected<control::v1::HistoryReply, Failure> ask_for_history(const Common& common, AskedNode node,
                                                                  const control::v1::HistoryRequest& what) {
  control::v1::Request request;
  *request.mutable_history() = what;
  auto reply = node == AskedNode::own ? ask(common, request) : ask_partner_daemon(common, request);
  if (reply) return std::move(*reply->mutable_history());
  if (reply.error().other_release) return std::unexpected(Failure{Exit::failed, "its release keeps no history"});
  return std::unexpected(reply.error());
}

}  // namespace

std::expected<history::v1::NodeHistory, Failure> read_history(const Common& common, AskedNode node,
                                                              history::v1::Query query) {
  control::v1::HistoryRequest request;
  if (node == AskedNode::partner) {
    // Correct the partner's clock only by as much as its time lies outside this exchange.
    const std::int64_t asked_us = SystemClock().wall_us();
    const auto time = ask_for_history(common, node, request);
    if (!time) return std::unexpected(time.error());
    const std::int64_t theirs_us = time->now_wall_us();
    query.set_ahead_us(theirs_us - std::clamp(theirs_us, asked_us, std::max(asked_us, SystemClock().wall_us())));
  }
  request.set_query(query.SerializeAsString());
  for (auto pause = std::chrono::milliseconds(2);; pause = std::min(2 * pause, std::chrono::milliseconds(25))) {
    const auto reply = ask_for_history(common, node, request);
    if (!reply) return std::unexpected(reply.error());
    if (history::v1::NodeHistory answer; reply->has_answer() && answer.ParseFromString(reply->answer())) return answer;
    if (reply->ticket() == 0) return std::unexpected(Failure{Exit::failed, reply->problem()});
    request.clear_query();
    request.set_ticket(reply->ticket());
    std::this_thread::sleep_for(pause);
  }
}

std::expected<PairHistory, Failure> read_pair_history(const Common& common, const history::v1::Query& query) {
  auto asked = std::async(std::launch::async, [&] { return read_history(common, AskedNode::partner, query); });
  auto own = read_history(common, AskedNode::own, query);
  auto partner = asked.get();
  if (!own && !partner) return std::unexpected(own.error());
  PairHistory pair;
  const auto add = [&pair](auto& part, const std::string& whose) {
    if (!part) return pair.problems.push_back(whose + " history is missing: " + part.error().text);
    if (!part->problem().empty()) pair.problems.push_back(whose + " history is incomplete: " + part->problem());
    pair.nodes.push_back(std::move(*part));
  };
  add(own, "this node's");
  add(partner, "the partner's");
  return pair;
}

}  // namespace hapair::cli
