// hapair-dashboard: this node's web page.
#include <pthread.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>

#include <csignal>
#include <cstdio>
#include <string>

#include "agent/tools/client/password.h"
#include "agent/tools/dashboard/dashboard.h"
#include "ccm/arguments/arguments.h"
#include "ccm/base/core_dumps.h"
#include "ccm/version/version.h"

namespace {

using hapair::agent::load_dashboard_config;
using hapair::dashboard::Dashboard;

constexpr int kConfiguration = 78;
constexpr int kNice = 10;  // heartbeats and decisions take priority

int hash_password() {
  const auto hash = hapair::cli::ask_for_new_password();
  if (!hash) std::fprintf(stderr, "hapair-dashboard: %s\n", hash.error().c_str());
  if (hash) std::printf("%s\n", hash->c_str());
  return hash ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  hapair::arguments::Parser parser{
      "hapair-dashboard: this node's web dashboard, set up in the \"dashboard\" section of the configuration\n"
      "exit status: 0 stopped by a signal, 1 failed, 2 usage error, 78 configuration error",
      "hapair-dashboard"};
  hapair::arguments::Command app = parser.root();
  std::string config_file = "/etc/hapair/hapair.json";
  std::string socket;
  std::string state_dir;
  bool hash = false;
  bool any_account = false;
  app.add_option("--config", config_file, "this node's configuration file")
      .from_environment("HAPAIR_CONFIG")
      .show_default();
  app.add_option("--socket", socket, "hapaird's control socket (default: from the configuration)");
  app.add_option("--state-dir", state_dir,
                 "the state_dir that holds the drill reports (default: from the configuration)");
  app.add_flag("--hash-password", hash, "ask for a password and print its hash for dashboard.users");
  app.add_flag("--any-account", any_account, "let every local account use dashboard.actions, as in the demo");
  parser.version(hapair::version_line("hapair-dashboard"));
  if (const auto status = parser.parse(argc, argv)) return *status == 0 ? 0 : 2;
  if (hash) return hash_password();

  // Set the priority and the signal mask before any thread starts, so that all threads inherit them.
  ::setpriority(PRIO_PROCESS, 0, kNice);
  sigset_t ends;
  sigemptyset(&ends);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&ends, number);
  ::pthread_sigmask(SIG_BLOCK, &ends, nullptr);
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL

  hapair::forbid_core_dumps();
  auto config = load_dashboard_config(config_file);
  if (!config) {
    for (const std::string& line : config.error().lines()) std::fprintf(stderr, "hapair-dashboard: %s\n", line.c_str());
    return kConfiguration;
  }
  if (socket.empty()) socket = config->run_dir + "/hapair.sock";
  if (!state_dir.empty()) config->state_dir = state_dir;
  config->any_account = any_account;
  const auto dashboard = Dashboard::open(std::move(*config), socket);
  if (!dashboard) {
    std::fprintf(stderr, "hapair-dashboard: %s\n", dashboard.error().c_str());
    return 1;
  }
  std::printf("hapair-dashboard: %s\n", (*dashboard)->url().c_str());
  std::fflush(stdout);
  ::sd_notify(0, "READY=1");
  int number = 0;
  ::sigwait(&ends, &number);
  return 0;
}
