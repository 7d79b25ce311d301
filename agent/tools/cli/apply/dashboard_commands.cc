// `hapair dashboard add-user` and `remove-user`.
#include <fmt/core.h>
#include <pwd.h>
#include <sys/stat.h>

#include <memory>

#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/config/dashboard_config.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/dashboard_edit.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/apply/partner_shell.h"
#include "agent/tools/client/password.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

constexpr const char* kDashboardAccount = "hapair-dashboard";
constexpr Duration kDashboardStepTimeout = std::chrono::seconds(90);

struct DashboardOptions {
  ApplyOptions apply;
  DashboardUser user;
};

std::expected<std::string, std::string> output_of_tool(std::vector<std::string> words) {
  const std::string program = words.front();
  const agent::ProcessResult result = agent::run_tool(std::move(words), kDashboardStepTimeout);
  if (!result.succeeded()) return std::unexpected(agent::objection_of(result, program));
  return std::string(trimmed(result.out));
}

// One self-signed certificate for both nodes. `hapair apply` copies the files to a partner that lacks them.
std::expected<std::string, std::string> make_certificate(const std::string& pair,
                                                         const std::vector<std::string>& hosts) {
  std::string names = "subjectAltName=DNS:localhost,IP:127.0.0.1";
  for (const std::string& host : hosts) names += (agent::is_address(host) ? ",IP:" : ",DNS:") + host;
  auto made = output_of_tool({"openssl",
                              "req",
                              "-x509",
                              "-newkey",
                              "ec",
                              "-pkeyopt",
                              "ec_paramgen_curve:P-256",
                              "-noenc",
                              "-days",
                              "3650",
                              "-subj",
                              "/CN=" + pair,
                              "-addext",
                              names,
                              "-addext",
                              "basicConstraints=critical,CA:FALSE",
                              "-keyout",
                              kDashboardKey,
                              "-out",
                              kDashboardCertificate});
  ::chmod(kDashboardCertificate, 0644);
  return made;
}

std::expected<void, std::string> check_dashboard_node(const Common& common) {
  if (::getpwnam(kDashboardAccount) == nullptr)
    return std::unexpected("the dashboard is not installed; install the package hapair-dashboard on both nodes");
  struct stat file{};
  const bool readable = ::stat(common.config.c_str(), &file) == 0 && (file.st_mode & (S_IRGRP | S_IROTH)) != 0;
  if (!readable && has_password(read_file(common.config, 16U << 20U).value_or("{}"))) {
    return std::unexpected("the dashboard must read " + common.config +
                           ", which has a password. Move that into a password_file, and repeat the command");
  }
  return {};
}

// Lets the dashboard's account read its files, and restarts it. Its sessions end.
std::expected<void, std::string> start_dashboard(const Common& common, bool only_if_running) {
  if (only_if_running) {
    const auto done = output_of_tool({"systemctl", "try-restart", "hapair-dashboard.service"});
    return done ? std::expected<void, std::string>() : std::unexpected(done.error());
  }
  if (auto checked = check_dashboard_node(common); !checked) return checked;
  struct stat file{};
  if (::stat(common.config.c_str(), &file) == 0 && (file.st_mode & (S_IRGRP | S_IROTH)) == 0 &&
      set_owner(common.config, {0640, "root", "hapair"}))
    ::chmod(common.config.c_str(), 0640);
  if (path_exists(kDashboardKey)) set_owner(kDashboardKey, {0600, kDashboardAccount, "root"});
  for (const char* verb : {"enable", "restart"}) {
    if (auto done = output_of_tool({"systemctl", verb, "hapair-dashboard.service"}); !done)
      return std::unexpected(done.error());
  }
  return {};
}

void print_dashboard_addresses(const Common& common, const PairContact& pair) {
  const auto config = agent::load_dashboard_config(common.config);
  if (!config) return;
  for (const std::string& node : {pair.own.node, pair.partner.name()})
    print(fmt::format("{}://{}:{}/\n", config->certificate.empty() ? "http" : "https",
                      agent::is_loopback(config->address) ? "localhost" : node, config->port));
  if (const auto print_of =
          output_of_tool({"openssl", "x509", "-noout", "-fingerprint", "-sha256", "-in", config->certificate}))
    print("If the browser does not trust the certificate, compare its " + *print_of + "\n");
}

Exit apply_dashboard(const Common& common, const PairContact& pair, const std::string& text,
                     const ApplyOptions& options, bool only_if_running) {
  const Exit applied = apply_request(common, pair, request_for(common, pair, text), options);
  if (applied != Exit::ok || options.dry_run) return applied;
  const auto here = start_dashboard(common, only_if_running);
  const agent::ProcessResult there =
      PartnerShell(common, options.via, pair.partner.name())
          .run({only_if_running ? "dashboard-restart" : "dashboard-start"}, "", 3 * kDashboardStepTimeout);
  if (!here) print_error("hapair: the dashboard of this node was not restarted: " + here.error());
  if (!there.succeeded())
    print_error("hapair: the partner's dashboard was not restarted: " + agent::objection_of(there, "hapair"));
  if (!here || !there.succeeded()) return Exit::failed;
  if (!only_if_running) print_dashboard_addresses(common, pair);
  return Exit::ok;
}

std::expected<void, Failure> check_user(const Common& common, const DashboardUser& user) {
  const auto misused = [](const std::string& text) { return std::unexpected(Failure{Exit::usage, text}); };
  if (!agent::is_user_name(user.name)) return misused("a name has at most 64 letters, digits, '-', '_', '.' and '@'");
  if (user.view_only && user.may_act) return misused("--view-only and --may-act exclude each other");
  if (!user.listen.empty() && !agent::is_address(user.listen)) return misused("--listen needs a numeric IP address");
  for (const std::string& host : user.hosts) {
    if (!agent::is_host_name(host)) return misused("--host needs a host name or an IPv4 address, without a port");
  }
  if (auto checked = check_dashboard_node(common); !checked)
    return std::unexpected(Failure{Exit::failed, checked.error()});
  return {};
}

Exit add_dashboard_user(const Common& common, DashboardOptions options) {
  DashboardUser& user = options.user;
  if (const auto checked = check_user(common, user); !checked) return complain(common, checked.error());
  const auto hash = ask_for_new_password();
  if (!hash) return complain(common, {Exit::failed, hash.error()});
  user.hash = *hash;
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  for (const std::string& node : {pair->own.node, pair->partner.name()}) {
    if (agent::is_host_name(node)) user.hosts.push_back(node);
  }
  const std::string text = with_dashboard_user(pair->text, user);
  const bool ours = parse_config_text(text)["dashboard"]["certificate"] == kDashboardCertificate;
  if (ours && !path_exists(kDashboardCertificate) && !options.apply.dry_run) {
    if (const auto made = make_certificate(pair->own.pair, user.hosts); !made)
      return complain(common, {Exit::failed, "cannot create the certificate: " + made.error()});
  }
  return apply_dashboard(common, *pair, text, options.apply, false);
}

Exit remove_dashboard_user(const Common& common, const DashboardOptions& options) {
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  const auto text = without_dashboard_user(pair->text, options.user.name);
  if (!text) return complain(common, {Exit::failed, text.error()});
  return apply_dashboard(common, *pair, *text, options.apply, true);
}

}  // namespace

void add_dashboard(CommandLine& line) {
  const auto options = std::make_shared<DashboardOptions>();
  const arguments::Command group = line.add_group(
      "dashboard", {.what = "set up the dashboard and its users", .example = "hapair dashboard add-user admin"});
  arguments::Command add = line.add(
      "add-user",
      {.what = "add a user or change its password, and start the dashboard on both nodes",
       .example = "hapair dashboard add-user admin",
       .endings = apply_endings(),
       .json = false,
       .notes = "It asks for the password, or reads it from standard input. With the first user, it creates a\n"
                "self-signed certificate, and the dashboard listens on port 7443 of every IPv4 address."},
      [&line, options] { return add_dashboard_user(line.common(), *options); }, group);
  add.add_flag("--view-only", options->user.view_only, "the user may look, but not act");
  add.add_flag("--may-act", options->user.may_act, "let an existing view-only user act");
  add.add_option("--listen", options->user.listen, "listen on this address: 127.0.0.1, 0.0.0.0 or ::")
      .type_name("ADDRESS");
  add.add_option("--host", options->user.hosts, "another name under which browsers reach a node").type_name("NAME");
  arguments::Command remove = line.add(
      "remove-user",
      {.what = "remove a user from both nodes' dashboards",
       .example = "hapair dashboard remove-user admin",
       .endings = apply_endings(),
       .json = false},
      [&line, options] { return remove_dashboard_user(line.common(), *options); }, group);
  for (arguments::Command command : {add, remove}) {
    command.add_option("name", options->user.name, "the user's name").type_name("NAME").required();
    add_apply_options(command, options->apply);
  }
  for (const bool only_if_running : {false, true}) {
    line.add_hidden(only_if_running ? "dashboard-restart" : "dashboard-start", [&line, only_if_running] {
      const auto started = start_dashboard(line.common(), only_if_running);
      return started ? Exit::ok : complain(line.common(), {Exit::failed, started.error()});
    });
  }
}

}  // namespace hapair::cli
