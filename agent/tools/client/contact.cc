#include "agent/tools/client/contact.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>

#include "ccm/base/escape.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {

using control::v1::Request;

std::expected<std::string, Failure> run_dir_of(const Common& common) {
  auto document = ccm::load_document(common.config);
  if (!document) {
    return std::unexpected(
        Failure{Exit::configuration, document.error().lines().front() +
                                         " (use --config to name another file, or --socket to name hapaird's socket)"});
  }
  ccm::ConfigObject root(document->root.get(), "", document->problems);
  std::string run_dir = root.text("run_dir");
  if (!document->problems.empty())
    return std::unexpected(Failure{Exit::configuration, document->problems.lines().front()});
  return run_dir;
}

std::expected<ControlClient, Failure> connect(const Common& common, Duration wait_limit) {
  if (!common.socket.empty()) return ControlClient::connect(common.socket, wait_limit);
  const auto run_dir = run_dir_of(common);
  if (run_dir) return ControlClient::connect(*run_dir + "/hapair.sock", wait_limit);
  if (common.config != kUsualConfig) return std::unexpected(run_dir.error());
  auto client = ControlClient::connect(kUsualSocket);
  // If hapaird is not there either, report the problem with the file.
  if (!client && client.error().exit == Exit::not_running) return std::unexpected(run_dir.error());
  static std::atomic<bool> reported = false;  // report it once per command
  if (client && !reported.exchange(true)) {
    std::fprintf(stderr, "hapair: %s; using the daemon at %s. Correct the file before hapaird restarts\n",
                 escaped(run_dir.error().text).c_str(), kUsualSocket);
  }
  return client;
}

std::expected<control::v1::Reply, Failure> ask(const Common& common, const Request& request) {
  auto client = connect(common);
  if (!client) return std::unexpected(client.error());
  return client->ask(request);
}

std::expected<control::v1::Reply, Failure> ask_partner_daemon(const Common& common, const Request& request) {
  auto client = connect(common);
  if (!client) return std::unexpected(client.error());
  Request outer;
  outer.set_on_behalf(request.on_behalf());
  *outer.mutable_partner()->mutable_request() = request;
  for (unsigned pause_us = 1000;; ::usleep(pause_us), pause_us = std::min(2 * pause_us, 10'000U)) {
    const auto reply = client->ask(outer);
    if (!reply) return std::unexpected(reply.error());
    const control::v1::PartnerReply& passed = reply->partner();
    // A release without a history knows no such request.
    if (passed.reply().has_error())
      return std::unexpected(Failure{Exit::failed, passed.reply().error().text(), request.has_history()});
    if (passed.has_reply()) return passed.reply();
    if (passed.ticket() == 0) return std::unexpected(Failure{Exit::failed, passed.problem()});
    outer.mutable_partner()->set_ticket(passed.ticket());
  }
}

std::expected<ccm::Client, Failure> ccm_client(const Common& common, std::string_view name) {
  const auto run_dir = run_dir_of(common);
  if (!run_dir) return std::unexpected(run_dir.error());
  const SystemClock clock;
  const Instant end = clock.now() + kWaitLimit;
  while (true) {
    auto client = ccm::Client::connect(*run_dir + "/ccm.sock", name, Duration::zero(), kWaitLimit);
    if (client) return std::move(*client);
    const bool taken = client.error().refusal == ccm::ClientRefusal::name_taken;
    if (!taken || clock.now() >= end) {
      const bool gone = client.error().kind == ccm::ClientError::Kind::not_running;
      return std::unexpected(Failure{gone ? Exit::not_running : Exit::failed, client.error().text});
    }
    ::usleep(20'000);
  }
}

OptionalStatus optional_status(const Common& common, const control::v1::StatusRequest& parts, Duration wait_limit) {
  auto client = connect(common, wait_limit);
  if (!client) return std::unexpected(client.error().text);
  Request request;
  *request.mutable_status() = parts;
  auto reply = client->ask(request);
  if (!reply) return std::unexpected(reply.error().text);
  return std::move(*reply->mutable_status());
}

}  // namespace hapair::cli
