// The command behind alert_hapair; see cluster_commands.h.
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "agent/health/alerts/cluster_alert.h"
#include "agent/tools/cli/pacemaker/cluster_commands.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

// Pacemaker kills an alert agent after 30 s, and may have other alerts waiting.
constexpr Duration kAlertTimeout = std::chrono::seconds(3);

std::optional<std::string> variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

// Pacemaker runs alert agents as hacluster, which may be unable to read the configuration.
bool is_hidden(const Common& common) {
  return common.socket.empty() && ::access(common.config.c_str(), R_OK) != 0 && errno == EACCES;
}

std::expected<std::string, Failure> alert_socket(const Common& common) {
  if (!common.socket.empty()) return common.socket;
  const auto run_dir = is_hidden(common) ? std::expected<std::string, Failure>("/run/hapair") : run_dir_of(common);
  if (!run_dir) return std::unexpected(run_dir.error());
  return *run_dir + "/alerts.sock";
}

// The error for a user who cannot read the configuration. hapaird may be running with a non-default socket path.
Failure not_at_the_usual_place(const Common& common, const std::string& socket) {
  return {
      Exit::not_running,
      "the configuration " + common.config +
          " is not readable by this user, and hapaird does not answer at the default socket " + socket +
          ". If run_dir is set, name a readable configuration in HAPAIR_CONFIG (an instance attribute of the cluster's "
          "alert) or pass --socket RUN_DIR/alerts.sock. Otherwise start the daemon: systemctl start hapaird"};
}

std::expected<control::v1::CommandReply, Failure> reported(const Common& common) {
  const auto alert = agent::read_alert(variable);
  if (!alert) return std::unexpected(Failure{Exit::usage, "not a Pacemaker alert: " + alert.error()});
  const auto socket = alert_socket(common);
  if (!socket) return std::unexpected(socket.error());
  auto client = ControlClient::connect(*socket, kAlertTimeout);
  if (!client && client.error().exit == Exit::not_running && is_hidden(common)) {
    return std::unexpected(not_at_the_usual_place(common, *socket));
  }
  if (!client) return std::unexpected(client.error());
  control::v1::Request request;
  *request.mutable_cluster_alert() = agent::request_of(*alert);
  auto reply = client->ask(std::move(request));
  if (!reply) return std::unexpected(reply.error());
  if (reply->command().accepted()) return reply->command();
  return std::unexpected(Failure{Exit::failed, "refused: " + reply->command().reason()});
}

}  // namespace

Exit forward_alert(const Common& common) {
  const auto reply = reported(common);
  if (!reply) return complain(common, reply.error());
  if (common.json) {
    print_json({{"said", reply->reason()}});
  } else {
    print(reply->reason() + "\n");
  }
  return Exit::ok;
}

}  // namespace hapair::cli
