#include "agent/tools/dashboard/node_daemon.h"

#include <fmt/core.h>

#include <utility>

namespace hapair::dashboard {
namespace {

constexpr Duration kSharedFor = std::chrono::milliseconds(200);
constexpr Duration kStatusTimeout = std::chrono::seconds(5);  // within the usual timeout of a scrape
constexpr Duration kUnwatchedInterval = std::chrono::seconds(10);

}  // namespace

NodeDaemon::NodeDaemon(const std::string& socket, std::string pair, std::string node)
    : contact_{.socket = socket},
      pair_(std::move(pair)),
      node_(std::move(node)),
      thread_([this](const std::stop_token& stop) { keep_fresh(stop); }) {}

void NodeDaemon::keep_fresh(const std::stop_token& stop) {
  std::condition_variable_any never;
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    refresh();
    never.wait_for(lock, stop, kUnwatchedInterval, [] { return false; });
  }
}

void NodeDaemon::refresh() {
  if (asked_at_ && SystemClock().now() < *asked_at_ + kSharedFor) return;
  cli::OptionalStatus status = cli::optional_status(contact_, {}, kStatusTimeout);
  asked_at_ = SystemClock().now();
  if (!status) {
    problem_ = status.error();
  } else if (!node_.empty() && (status->pair() != pair_ || status->node() != node_)) {
    problem_ = fmt::format("{} belongs to {} of the pair {}, and not to {} of {}", contact_.socket, status->node(),
                           status->pair(), node_, pair_);
  } else {
    problem_.clear();
    last_ = std::make_shared<control::v1::StatusReply>(std::move(*status));
    last_at_ = *asked_at_;
    response_.reset();
  }
}

std::expected<std::shared_ptr<const control::v1::StatusReply>, std::string> NodeDaemon::status() {
  const std::scoped_lock lock(mutex_);
  refresh();
  if (!problem_.empty()) return std::unexpected(problem_);
  return last_;
}

WebResponse NodeDaemon::status_response() {
  const std::scoped_lock lock(mutex_);
  refresh();
  if (!problem_.empty() && !last_) return refusal(503, problem_);
  if (!problem_.empty()) {
    const auto age_ms = (SystemClock().now() - last_at_) / std::chrono::milliseconds(1);
    return json_response({{"error", problem_}, {"last", cli::json_of(*last_)}, {"age_ms", age_ms}}, 503);
  }
  if (!response_) response_ = json_response(cli::json_of(*last_));
  return *response_;
}

}  // namespace hapair::dashboard
