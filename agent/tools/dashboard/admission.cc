#include "agent/tools/dashboard/admission.h"

#include <algorithm>
#include <cstdio>

#include "agent/tools/dashboard/access.h"

namespace hapair::dashboard {
namespace {

// Quotes and truncates a header value, which is untrusted and can be as long as a request.
std::string shown(const std::string& text) {
  constexpr std::size_t kLongest = 80;
  return "\"" + text.substr(0, kLongest) + (text.size() > kLongest ? "...\"" : "\"");
}

// A browser would answer the challenge with a dialog of its own, and would then never forget the password.
WebResponse ask_for_login(const WebRequest& request, const std::string& why) {
  WebResponse response = refusal(401, why);
  if (!request.headers.contains("sec-fetch-mode"))
    response.headers["WWW-Authenticate"] = R"(Basic realm="hapair", charset="UTF-8")";
  return response;
}

}  // namespace

std::optional<WebResponse> Admission::check_site(const WebRequest& request) const {
  const bool post = request.method == "POST";
  if (!post && request.method != "GET" && request.method != "HEAD")
    return refusal(405, "only GET, HEAD and POST are allowed");
  const std::string host = request.header("host");
  if (!is_own_host(host, config_.hosts)) {
    return refusal(403, "the dashboard is not served under the name " + shown(host) +
                            "; if that is a name of this node, add it to dashboard.hosts");
  }
  if (!post) return std::nullopt;
  if (const std::string origin = request.header("origin"); !is_own_origin(origin, host, !config_.certificate.empty()))
    return refusal(403, "the request came from another site, " + shown(origin) + ", and was rejected");
  if (request.header("content-type") != "application/json" || request.headers.contains("content-encoding"))
    return refusal(415, "Content-Type must be application/json");
  return std::nullopt;
}

// Browsers share cookies between ports, and ssh forwards several nodes to ports of one host.
std::string Admission::cookie_name() const { return "hapair-" + config_.pair + "-" + config_.node; }

std::optional<WebResponse> Admission::check_password(const WebRequest& request, const Credentials& given) {
  const Login::Answer answer = login_.check(given, request.ends.client_address, SystemClock().now());
  if (answer == Login::Answer::known) return std::nullopt;
  if (answer == Login::Answer::busy) {
    WebResponse response = refusal(503, "too many login attempts; try again in a second");
    response.headers["Retry-After"] = "1";
    return response;
  }
  // An unknown name is not logged, because it may be a password that was typed into the wrong field.
  std::fprintf(stderr, "<4>hapair-dashboard: failed login from %s as %s\n", request.ends.client_address.c_str(),
               login_.has_user(given.name) ? shown(given.name).c_str() : "an unknown user");
  return ask_for_login(request, "the name or the password is wrong");
}

std::expected<std::string, WebResponse> Admission::identify(const WebRequest& request) {
  if (!login_.needed()) return "";
  if (auto user = login_.user_of(request.cookie(cookie_name()), SystemClock().now())) return std::move(*user);
  const auto given = credentials_of(request.header("authorization"));
  if (!given) return std::unexpected(ask_for_login(request, "log in with a name and password from dashboard.users"));
  if (auto refused = check_password(request, {given->first, given->second}))
    return std::unexpected(std::move(*refused));
  return given->first;
}

Visitor Admission::visitor(const WebRequest& request, const std::string& user) const {
  const bool local = !login_.needed() && agent::is_loopback(request.ends.client_address);
  const LocalUser account = local ? local_user(request.ends).value_or(LocalUser()) : LocalUser();
  Visitor visitor{login_.needed() ? user : account.name, {}};
  if (!config_.actions) {
    visitor.read_only = "this dashboard is read-only, because dashboard.actions is not set";
  } else if (std::ranges::count(config_.viewers, user) > 0) {
    visitor.read_only = "the user " + user + " may only look";
  } else if (!login_.needed() && !config_.any_account && !account.may_act) {
    visitor.read_only = "only root and the group hapair may act without a login";
  }
  return visitor;
}

WebResponse Admission::log_in(const WebRequest& request) {
  if (!login_.needed()) return refusal(404, "this dashboard has no users");
  auto json = nlohmann::json::parse(request.body, nullptr, false);
  if (!json.is_object() || !json["name"].is_string() || !json["password"].is_string())
    return refusal(400, R"(expected {"name": NAME, "password": PASSWORD})");
  const Credentials given{json["name"].get<std::string>(), json["password"].get<std::string>()};
  if (auto refused = check_password(request, given)) return std::move(*refused);
  WebResponse response = json_response({{"user", given.name}});
  response.headers["Set-Cookie"] = cookie_name() + "=" + login_.begin_session(given.name, SystemClock().now()) +
                                   "; Path=/; HttpOnly; SameSite=Strict" +
                                   (config_.certificate.empty() ? "" : "; Secure");
  return response;
}

WebResponse Admission::log_out(const WebRequest& request) {
  login_.end_session(request.cookie(cookie_name()));
  WebResponse response = json_response(cli::Json::object());
  response.headers["Set-Cookie"] = cookie_name() + "=; Path=/; Max-Age=0";
  return response;
}

}  // namespace hapair::dashboard
