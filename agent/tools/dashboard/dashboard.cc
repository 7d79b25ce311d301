#include "agent/tools/dashboard/dashboard.h"

#include <sodium.h>

#include <cstring>
#include <limits>

#include "agent/base/os/text.h"
#include "agent/health/metrics/exporter.h"
#include "agent/tools/dashboard/decisions.h"
#include "agent/tools/dashboard/operations.h"
#include "agent/tools/dashboard/page.h"
#include "agent/tools/history/history_client.h"
#include "agent/tools/render/rails_text.h"
#include "ccm/version/version.h"

namespace hapair::dashboard {
namespace {

using control::v1::Request;

constexpr const char* kNoSuchPage = "there is no such page";

WebResponse with_safe_headers(WebResponse response) {
  response.headers.insert(
      {{"Content-Security-Policy",
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' "
        "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
       {"X-Content-Type-Options", "nosniff"},
       {"Referrer-Policy", "no-referrer"},
       {"Cross-Origin-Resource-Policy", "same-origin"},
       {"Cache-Control", "no-store"}});
  return response;
}

// The rest of the path, if it has that beginning.
std::optional<std::string> path_below(const WebRequest& request, std::string_view prefix) {
  return request.path.starts_with(prefix) ? std::optional(request.path.substr(prefix.size())) : std::nullopt;
}

// What `hapair rails --json` prints, with ccmd's data relayed by hapaird.
WebResponse rails_view(const ViewRequest& view) {
  Request request;
  request.mutable_rails();
  const auto rails = cli::ask(view.contact, request);
  if (!rails) return refusal(503, rails.error().text);
  const std::string& bytes = rails->rails().ccm();
  if (bytes.empty())
    return refusal(503, "ccmd is not running on this node, or publishes no status; run: systemctl status ccmd");
  ccm::CcmSelfLayout self{};
  if (bytes.size() != sizeof self) return refusal(503, "hapaird and hapair-dashboard have different versions");
  std::memcpy(&self, bytes.data(), sizeof self);
  cli::Json json = cli::rails_json(self, SystemClock().now());
  json.update(cli::judgement_json(view.status));
  return json_response(json);
}

WebResponse fleet_view(const ViewRequest& view) {
  Request request;
  request.mutable_fleet();
  const auto reply = cli::ask(view.contact, request);
  return reply ? json_response(cli::json_of(reply->fleet())) : refusal(503, reply.error().text);
}

}  // namespace

std::expected<std::unique_ptr<Dashboard>, std::string> Dashboard::open(agent::DashboardConfig config,
                                                                       const std::string& socket, WebLimits limits) {
  if (::sodium_init() < 0) return std::unexpected("cannot initialize libsodium");
  auto fleet = FleetPages::open(config.fleet);
  if (!fleet) return std::unexpected(fleet.error());
  const WebOptions options{config.address, config.port, config.certificate, config.certificate_key, limits};
  std::unique_ptr<Dashboard> dashboard(new Dashboard(std::move(config), socket, std::move(*fleet)));
  auto server = WebServer::open(
      options, [self = dashboard.get()](const WebRequest& request) { return with_safe_headers(self->route(request)); });
  if (!server) return std::unexpected(server.error());
  dashboard->server_ = std::move(*server);
  return dashboard;
}

Dashboard::Dashboard(agent::DashboardConfig config, const std::string& socket, std::unique_ptr<FleetPages> fleet)
    : config_(std::move(config)),
      admission_(config_),
      drills_(config_.state_dir),
      fleet_(std::move(fleet)),
      daemon_(socket, config_.pair, config_.node) {}

std::string Dashboard::url() const {
  const bool six = config_.address.contains(':');
  return (config_.certificate.empty() ? "http://" : "https://") +
         (six ? "[" + config_.address + "]" : config_.address) + ":" + std::to_string(port()) + "/";
}

// The page's files need no login, because they have the login form, and nothing about the pair.
WebResponse Dashboard::route(const WebRequest& request) {
  if (auto refused = admission_.check_site(request)) return std::move(*refused);
  const bool is_post = request.method == "POST";
  if (is_post && request.path == "/api/login") return admission_.log_in(request);
  if (is_post && request.path == "/api/logout") return admission_.log_out(request);
  if (auto file = is_post ? std::nullopt : page_file(request.path))
    return {200, std::move(file->content), {{"Content-Type", std::string(file->type) + "; charset=utf-8"}}};
  const auto user = admission_.identify(request);
  if (!user) return user.error();
  return is_post ? post(request, *user) : get(request, *user);
}

WebResponse Dashboard::get(const WebRequest& request, const std::string& user) {
  if (request.path == "/api/status") return daemon_.status_response();
  if (request.path == "/api/session") return session(admission_.visitor(request, user));
  if (request.path == "/api/fleet-pages") return json_response(fleet_->rows());
  if (request.path == "/api/drills") return json_response(drills_.rows());
  if (request.path == "/metrics") return metrics();
  if (const auto name = path_below(request, "/drills/")) return drill_report(*name);
  if (!request.path.starts_with("/api/")) return refusal(404, kNoSuchPage);
  const auto status = daemon_.status();
  if (!status) return refusal(503, status.error());
  return get_from_daemon({request, daemon_.contact(), **status});
}

WebResponse Dashboard::get_from_daemon(const ViewRequest& request) {
  const std::string& path = request.web.path;
  if (path == "/api/rails") return rails_view(request);
  if (path == "/api/fleet") return fleet_view(request);
  if (path == "/api/decisions") return decisions(request);
  if (path == "/api/history") return availability_view(request);
  if (path == "/api/links") return links_view(request);
  if (path == "/api/events") return events_view(request);
  if (const auto decision = path_below(request.web, "/api/why/")) return why_view(request, *decision);
  if (const auto name = path_below(request.web, "/api/pools/")) return pool_view(request, *name);
  return refusal(404, kNoSuchPage);
}

WebResponse Dashboard::post(const WebRequest& request, const std::string& user) {
  const Visitor visitor = admission_.visitor(request, user);
  if (!visitor.read_only.empty()) return refusal(403, visitor.read_only);
  auto order = order_in(path_below(request, "/api/").value_or(""), request.body);
  if (!order) return refusal(400, order.error());
  if (!config_.allows(order->operation)) return refusal(403, "this operation is not among dashboard.operations");
  const auto status = daemon_.status();
  if (!status) return refusal(503, status.error());
  order->request.set_on_behalf((visitor.name.empty() ? "somebody" : visitor.name) + " at " +
                               request.ends.client_address + " (web)");
  order->request.set_without_options(true);
  const auto reply = run_order(daemon_.contact(), **status, order->request);
  if (!reply) return refusal(504, reply.error().text);  // hapaird may have received it
  return json_response({{"accepted", reply->accepted()}, {"reason", reply->reason()}, {"decision", reply->decision()}},
                       reply->accepted() ? 200 : 409);
}

WebResponse Dashboard::session(const Visitor& visitor) const {
  return json_response(
      {{"user", visitor.name},
       {"login", !config_.users.empty()},
       {"actions", visitor.read_only.empty()},
       {"read_only", visitor.read_only},
       {"operations", config_.operations ? cli::Json(*config_.operations) : cli::Json(agent::kDashboardOperations)},
       {"fleet_pages", !config_.fleet.pages.empty()},
       {"version", hapair::version()}});
}

// The report has inline styles and no scripts.
WebResponse Dashboard::drill_report(const std::string& name) const {
  auto page = !name.empty() && letters_and(name, "-") ? drills_.page(name) : std::nullopt;
  if (!page) return refusal(404, "this node has no report of such a drill");
  return {
      200,
      std::move(*page),
      {{"Content-Type", "text/html; charset=utf-8"},
       {"Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; sandbox; frame-ancestors 'none'"}}};
}

// The events come from the history, whose thread does the work instead of hapaird's loop.
WebResponse Dashboard::decisions(const ViewRequest& request) {
  constexpr std::uint32_t kEventsRead = 2000;
  const std::scoped_lock lock(decisions_mutex_);
  const std::uint64_t newest = request.status.tally().last_record();
  if (decisions_ && decisions_->first == newest) return decisions_->second;
  history::v1::Query query;
  query.set_to_wall_us(std::numeric_limits<std::int64_t>::max());
  query.mutable_events()->set_last(kEventsRead);
  auto stored = cli::read_history(request.contact, cli::AskedNode::own, query);
  if (!stored || !stored->problem().empty()) return refusal(503, stored ? stored->problem() : stored.error().text);
  control::v1::RecordsReply records;
  records.mutable_records()->Swap(stored->mutable_events());
  return decisions_.emplace(newest, json_response(decisions_json(records))).second;
}

// What `hapair metrics` prints, including whether hapaird answers.
WebResponse Dashboard::metrics() {
  metrics::Exporter exporter;
  if (const auto status = daemon_.status()) exporter.take(**status);
  return {200, exporter.text(), {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}};
}

}  // namespace hapair::dashboard
