#include "agent/tools/dashboard/dashboard.h"

#include <sodium.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdio>
#include <cstring>

#include "agent/base/os/text.h"
#include "agent/health/metrics/exporter.h"
#include "agent/tools/dashboard/access.h"
#include "agent/tools/dashboard/local_user.h"
#include "agent/tools/dashboard/operations.h"
#include "agent/tools/dashboard/page.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/rails_text.h"
#include "ccm/version/version.h"

namespace hapair::dashboard {
namespace {

using control::v1::Request;

constexpr const char* kJson = "application/json";
constexpr const char* kNotListed = "this operation is not among dashboard.operations";
constexpr Duration kWaitLimit = std::chrono::seconds(2);

std::string random_token() {
  std::array<unsigned char, 24> bytes{};
  randombytes_buf(bytes.data(), bytes.size());
  std::array<char, 2 * bytes.size() + 1> text{};
  return sodium_bin2hex(text.data(), text.size(), bytes.data(), bytes.size());
}

std::optional<LocalUser> caller_of(const httplib::Request& request) {
  if (!agent::is_loopback(request.remote_addr)) return std::nullopt;
  return local_user({request.remote_addr, request.remote_port, request.local_addr, request.local_port});
}

void refuse(httplib::Response& response, int status, const std::string& why) {
  response.status = status;
  response.set_content(cli::line_of({{"error", why}}), kJson);
}

void answer(httplib::Response& response, const control::v1::CommandReply& reply) {
  response.status = reply.accepted() ? 200 : 409;
  response.set_content(
      cli::line_of({{"accepted", reply.accepted()}, {"reason", reply.reason()}, {"decision", reply.decision()}}),
      kJson);
}

LiveOptions completed(LiveOptions live, const std::string& socket, const std::string& token,
                      const agent::DashboardConfig& config) {
  live.socket = socket;
  live.greeting = cli::line_of(
      {{"token", token},
       {"actions", config.actions},
       {"operations", config.operations ? cli::Json(*config.operations) : cli::Json(agent::kDashboardOperations)},
       {"fleet_pages", !config.fleet.pages.empty()},
       {"version", hapair::version()}});
  return live;
}

// Quotes and truncates a header value, which is untrusted and can be as long as a request.
std::string shown(const std::string& text) {
  constexpr std::size_t kLongest = 80;
  return "\"" + text.substr(0, kLongest) + (text.size() > kLongest ? "...\"" : "\"");
}

}  // namespace

std::expected<std::unique_ptr<Dashboard>, std::string> Dashboard::open(agent::DashboardConfig config,
                                                                       std::string socket, WebLimits limits,
                                                                       LiveOptions live) {
  if (::sodium_init() < 0) return std::unexpected("cannot initialize libsodium");
  TlsContext tls;
  if (!config.certificate.empty()) {
    auto loaded = load_certificate(config.certificate, config.certificate_key);
    if (!loaded) return std::unexpected(loaded.error());
    tls = std::move(*loaded);
  }
  auto fleet = FleetPages::open(config.fleet);
  if (!fleet) return std::unexpected(fleet.error());
  std::unique_ptr<Dashboard> dashboard(
      new Dashboard(std::move(config), std::move(socket), limits, std::move(live), std::move(tls), std::move(*fleet)));
  const agent::DashboardConfig& wanted = dashboard->config_;
  dashboard->port_ = dashboard->server_.bind(wanted.address, wanted.port);
  if (dashboard->port_ == 0) {
    const std::string port = std::to_string(wanted.port);
    return std::unexpected("cannot listen on " + wanted.address + " port " + port +
                           ": another program uses the port (ss -ltnp 'sport = " + port +
                           "'), or this node does not have that address; change dashboard.address or dashboard.port");
  }
  dashboard->listening_ = std::thread([server = &dashboard->server_] { server->listen_after_bind(); });
  while (!dashboard->server_.is_running()) ::usleep(1000);
  return dashboard;
}

Dashboard::Dashboard(agent::DashboardConfig config, std::string socket, WebLimits limits, LiveOptions live,
                     TlsContext tls, std::unique_ptr<FleetPages> fleet)
    : config_(std::move(config)),
      socket_(std::move(socket)),
      token_(random_token()),
      login_(config_.users),
      drills_(config_.state_dir),
      fleet_(std::move(fleet)),
      live_(completed(std::move(live), socket_, token_, config_)),
      server_(limits, std::move(tls), [this](Wire wire) { live_.take(std::move(wire)); }) {
  add_routes();
}

Dashboard::~Dashboard() {
  server_.stop();
  if (listening_.joinable()) listening_.join();
}

std::string Dashboard::url() const {
  const bool six = config_.address.find(':') != std::string::npos;
  return (server_.has_tls() ? "https://" : "http://") + (six ? "[" + config_.address + "]" : config_.address) + ":" +
         std::to_string(port_) + "/";
}

void Dashboard::add_routes() {
  server_.set_default_headers(
      {{"Content-Security-Policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
       {"X-Content-Type-Options", "nosniff"},
       {"Referrer-Policy", "no-referrer"},
       {"Cross-Origin-Resource-Policy", "same-origin"},
       {"Cache-Control", "no-store"}});
  server_.set_pre_routing_handler([this](const auto& request, auto& response) { return admit(request, response); });
  const auto serve = [this](const char* path, std::string_view content, const char* type) {
    server_.Get(path, [content, type](const auto&, auto& response) {
      response.set_content(content.data(), content.size(), type);
    });
  };
  serve("/", page_html(), "text/html; charset=utf-8");
  serve("/page.css", page_css(), "text/css; charset=utf-8");
  serve("/page.js", page_js(), "text/javascript; charset=utf-8");
  server_.Get("/api/status", [this](const auto&, auto& response) {
    const Live::Seen seen = live_.fresh();
    response.status = seen.there ? 200 : 503;
    response.set_content(seen.line, kJson);
  });
  server_.Get("/api/rails", [this](const auto&, auto& response) {
    const std::string line = rails();
    response.status = line.starts_with("{\"error\"") ? 503 : 200;
    response.set_content(line, kJson);
  });
  server_.Get("/api/fleet", [this](const auto&, auto& response) {
    Request request;
    request.mutable_fleet();
    auto client = cli::ControlClient::connect(socket_, kWaitLimit);
    const auto reply = client ? client->ask(std::move(request)) : std::unexpected(client.error());
    if (!reply) return refuse(response, 503, reply.error().text);
    response.set_content(cli::line_of(cli::json_of(reply->fleet())), kJson);
  });
  server_.Get("/api/fleet-pages",
              [this](const auto&, auto& response) { response.set_content(cli::line_of(fleet_->rows()), kJson); });
  server_.Get("/api/why/([0-9]{1,19})", [this](const httplib::Request& request, auto& response) {
    const std::string number = request.matches[1];
    const auto line = live_.why(parse_number<std::uint64_t>(number).value_or(0));
    if (!line) return refuse(response, 404, "decision " + number + " is not in the event log");
    response.set_content(*line, kJson);
  });
  server_.Get("/api/drills",
              [this](const auto&, auto& response) { response.set_content(cli::line_of(drills_.rows()), kJson); });
  server_.Get("/drills/([0-9]{8}-[0-9]{6}-[a-z-]{1,32})", [this](const httplib::Request& request, auto& response) {
    const std::string name = request.matches[1];
    const auto page = drills_.page(name);
    if (!page) return refuse(response, 404, "there is no report for drill " + name + " on this node");
    // The report has inline styles and no scripts.
    response.headers.erase("Content-Security-Policy");
    response.set_header("Content-Security-Policy",
                        "default-src 'none'; style-src 'unsafe-inline'; sandbox; frame-ancestors 'none'");
    response.set_content(*page, "text/html; charset=utf-8");
  });
  server_.Get("/metrics", [this](const auto&, auto& response) {
    response.set_content(metrics(), "text/plain; version=0.0.4; charset=utf-8");
  });
  server_.Get("/events", [this](const httplib::Request& request, auto& response) {
    if (request.method == "HEAD") return;
    if (!live_.reserve_page()) return refuse(response, 503, "too many dashboards are open; close some and try again");
    WebServer::give_away();
  });
  server_.Post("/api/takeover", [this](const auto& request, auto& response) { act(request, response, true); });
  server_.Post("/api/giveback", [this](const auto& request, auto& response) { act(request, response, false); });
  server_.Post("/api/operation", [this](const auto& request, auto& response) { operate(request, response); });
  server_.Get("/api/events", [this](const auto&, auto& response) {
    const auto events = recent_events(socket_);
    if (!events) return refuse(response, 503, events.error().text);
    response.set_content(cli::line_of(*events), kJson);
  });
  server_.set_error_handler([](const auto&, httplib::Response& response) {
    if (response.body.empty()) refuse(response, response.status, "HTTP " + std::to_string(response.status));
  });
}

// Called before the body is read.
Dashboard::Response Dashboard::admit(const httplib::Request& request, httplib::Response& response) {
  const bool post = request.method == "POST";
  const auto refused = [&](int status, const std::string& why) {
    refuse(response, status, why);
    return Response::Handled;
  };
  if (!post && request.method != "GET" && request.method != "HEAD") {
    return refused(405, "only GET, HEAD and POST are allowed");
  }
  const std::string host = request.get_header_value("Host");
  if (request.get_header_value_count("Host") != 1 || !is_own_host(host, config_.hosts)) {
    return refused(403, "the dashboard is not served under the name " + shown(host) +
                            "; if that is a name of this node, add it to dashboard.hosts");
  }
  if (login_.needed() && admit_user(request, response) == Response::Handled) return Response::Handled;
  return post ? admit_action(request, response) : Response::Unhandled;
}

Dashboard::Response Dashboard::admit_user(const httplib::Request& request, httplib::Response& response) {
  const auto login = login_.check(request.get_header_value("Authorization"), request.remote_addr, SystemClock().now());
  switch (login.answer) {
    case Login::Answer::known:
      return Response::Unhandled;
    case Login::Answer::busy:
      response.set_header("Retry-After", "1");
      refuse(response, 503, "too many login attempts; try again in a second");
      return Response::Handled;
    case Login::Answer::wrong:
      // An unknown name is not logged, because it may be a password that was typed into the wrong field.
      std::fprintf(stderr, "<4>hapair-dashboard: failed login from %s as %s\n", request.remote_addr.c_str(),
                   login.user.empty() ? "an unknown user" : shown(login.user).c_str());
      break;
    case Login::Answer::missing:
      break;
  }
  response.set_header("WWW-Authenticate", "Basic realm=\"hapair\", charset=\"UTF-8\"");
  refuse(response, 401, "log in with a name and password from dashboard.users");
  return Response::Handled;
}

Dashboard::Response Dashboard::admit_action(const httplib::Request& request, httplib::Response& response) {
  const auto refused = [&](int status, const std::string& why) {
    refuse(response, status, why);
    return Response::Handled;
  };
  const std::string length = request.get_header_value("Content-Length");
  std::size_t bytes = 0;
  const auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), bytes);
  if (request.has_header("Transfer-Encoding") || length.empty() || error == std::errc::invalid_argument ||
      end != length.data() + length.size()) {
    return refused(411, "Content-Length is required");
  }
  if (error != std::errc{} || bytes > server_.limits().body_bytes) {
    ++server_.counters().oversized;
    return refused(413, "the request body is limited to " + std::to_string(server_.limits().body_bytes) + " bytes");
  }
  const std::string host = request.get_header_value("Host");
  const std::string origin = request.get_header_value("Origin");
  if (!is_own_origin(origin, host, server_.has_tls())) {
    return refused(403, "the request came from another site, " + shown(origin) + ", and was rejected");
  }
  if (request.get_header_value("Content-Type") != kJson || request.has_header("Content-Encoding")) {
    return refused(415, "Content-Type must be application/json");
  }
  const std::string token = request.get_header_value("X-Hapair-Token");
  if (token.size() != token_.size() || sodium_memcmp(token.data(), token_.data(), token_.size()) != 0) {
    return refused(403, "hapair-dashboard has restarted; reload the page");
  }
  if (!config_.actions) {
    return refused(403, "this dashboard is read-only; set dashboard.actions to true to allow actions");
  }
  if (!login_.needed() && !config_.any_account && !caller_of(request).value_or(LocalUser()).may_act) {
    return refused(403,
                   "only root and the group hapair may act without a login; join that group, or set dashboard.users");
  }
  return Response::Unhandled;
}

// Describes the web user for the event log, which otherwise shows only this program's account.
std::string Dashboard::actor(const httplib::Request& request) {
  std::string who;
  if (const auto given = credentials_of(request.get_header_value("Authorization")); given && login_.needed()) {
    who = given->first;  // admit_user has checked it
  }
  if (who.empty()) who = caller_of(request).value_or(LocalUser()).name;
  return (who.empty() ? "somebody" : who) + " at " + request.remote_addr + ", through the dashboard";
}

void Dashboard::act(const httplib::Request& request, httplib::Response& response, bool takeover) {
  if (!config_.allows(takeover ? "takeover" : "giveback")) return refuse(response, 403, kNotListed);
  const PoolsAsked asked = pools_asked(request.body);
  if (!asked.problem.empty()) return refuse(response, 400, asked.problem);
  auto client = cli::ControlClient::connect(socket_, kWaitLimit);
  if (!client) return refuse(response, 503, client.error().text);
  Request order;
  order.set_on_behalf(actor(request));
  auto& pools = takeover ? *order.mutable_takeover()->mutable_pools() : *order.mutable_giveback()->mutable_pools();
  for (const std::string& pool : asked.pools) *pools.Add() = pool;
  const auto reply = client->ask(std::move(order));
  if (!reply) return refuse(response, 503, reply.error().text);
  answer(response, reply->command());
}

void Dashboard::operate(const httplib::Request& request, httplib::Response& response) {
  auto order = operation_asked(request.body);
  if (!order) return refuse(response, 400, order.error());
  if (!config_.allows(nlohmann::json::parse(request.body).value("action", "")))
    return refuse(response, 403, kNotListed);
  order->set_on_behalf(actor(request));
  const auto reply = run_operation(socket_, *order);
  if (!reply) return refuse(response, 503, reply.error().text);
  answer(response, *reply);
}

// What `hapair metrics` prints, including whether hapaird answers.
std::string Dashboard::metrics() {
  metrics::Exporter exporter;
  Request request;
  request.mutable_status();
  auto client = cli::ControlClient::connect(socket_, kWaitLimit);
  const auto reply = client ? client->ask(std::move(request)) : std::unexpected(client.error());
  if (reply) exporter.take(reply->status());
  return exporter.text();
}

// What `hapair rails --json` prints, with ccmd's data relayed by hapaird.
std::string Dashboard::rails() {
  const auto failed = [](const std::string& why) { return cli::line_of({{"error", why}}); };
  auto client = cli::ControlClient::connect(socket_, kWaitLimit);
  if (!client) return failed(client.error().text);
  Request request;
  request.mutable_rails();
  const auto rails = client->ask(request);
  if (!rails) return failed(rails.error().text);
  const std::string& bytes = rails->rails().ccm();
  if (bytes.empty())
    return failed("ccmd is not running on this node, or publishes no status; run: systemctl status ccmd");
  ccm::CcmSelfLayout self{};
  if (bytes.size() != sizeof self) return failed("hapaird and hapair-dashboard have different versions");
  std::memcpy(&self, bytes.data(), sizeof self);
  request.mutable_status();
  const auto status = client->ask(request);
  cli::Json json = cli::rails_json(self, SystemClock().now());
  json.update(
      cli::judgement_json(status ? cli::OptionalStatus(status->status()) : std::unexpected(status.error().text)));
  return cli::line_of(json);
}

}  // namespace hapair::dashboard
