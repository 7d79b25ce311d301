#include "agent/tools/dashboard/web_server.h"

#include <microhttpd.h>
#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <optional>
#include <tuple>

#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::dashboard {
namespace {

constexpr std::size_t kMaxPemBytes = 1U << 20U;
constexpr const char* kTlsVersions = "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1";

// `ask` is getsockname or getpeername.
std::pair<std::string, int> socket_end(int fd, int (*ask)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  if (ask(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0) {
    ::getnameinfo(reinterpret_cast<sockaddr*>(&address), size, host.data(), host.size(), port.data(), port.size(),
                  NI_NUMERICHOST | NI_NUMERICSERV);
  }
  return {host.data(), parse_number<int>(port.data()).value_or(0)};
}

std::expected<Fd, std::string> listen_on(const std::string& address, std::uint16_t number) {
  const std::string port = std::to_string(number);
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), port.c_str(), &hints, &found) == 0) {
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(found, ::freeaddrinfo);
    Fd fd(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int on = 1;
    ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (::bind(fd.get(), found->ai_addr, found->ai_addrlen) == 0 && ::listen(fd.get(), SOMAXCONN) == 0) return fd;
  }
  return std::unexpected("cannot listen on " + address + " port " + port +
                         ": another program uses the port (ss -ltnp 'sport = " + port +
                         "'), or this node does not have that address; change dashboard.address or dashboard.port");
}

MHD_Result add_value(void* into, MHD_ValueKind kind, const char* name, const char* value) {
  static_cast<WebRequest::Values*>(into)->emplace(kind == MHD_HEADER_KIND ? in_lower_case(name) : name,
                                                  value == nullptr ? "" : value);
  return MHD_YES;
}

WebRequest request_of(MHD_Connection* connection, const char* path, const char* method) {
  WebRequest request;
  request.method = method;
  request.path = path;
  MHD_get_connection_values(connection, MHD_HEADER_KIND, add_value, &request.headers);
  MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add_value, &request.parameters);
  MHD_get_connection_values(connection, MHD_COOKIE_KIND, add_value, &request.cookies);
  const int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
  std::tie(request.ends.client_address, request.ends.client_port) = socket_end(fd, ::getpeername);
  std::tie(request.ends.server_address, request.ends.server_port) = socket_end(fd, ::getsockname);
  return request;
}

std::optional<WebResponse> body_refusal(const WebRequest& request, std::size_t limit) {
  if (request.headers.contains("transfer-encoding")) return refusal(411, "Content-Length is required");
  if (!request.headers.contains("content-length") ||
      parse_number<std::size_t>(request.header("content-length")).value_or(limit + 1) <= limit)
    return std::nullopt;
  return refusal(413, "the request body is limited to " + std::to_string(limit) + " bytes");
}

MHD_Result respond(MHD_Connection* connection, WebResponse response) {
  MHD_Response* sent =
      MHD_create_response_from_buffer(response.body.size(), response.body.data(), MHD_RESPMEM_MUST_COPY);
  if (sent == nullptr) return MHD_NO;
  for (const auto& [name, value] : response.headers) MHD_add_response_header(sent, name.c_str(), value.c_str());
  const MHD_Result result = MHD_queue_response(connection, response.status, sent);
  MHD_destroy_response(sent);
  return result;
}

}  // namespace

WebResponse json_response(const cli::Json& json, unsigned status) {
  return {status, cli::line_of(json), {{"Content-Type", "application/json"}}};
}

WebResponse refusal(unsigned status, const std::string& why) { return json_response({{"error", why}}, status); }

struct WebServer::Callbacks {
  // The library calls this for the headers, for each part of the body, and at the end.
  static MHD_Result on_request(void* context, MHD_Connection* connection, const char* path, const char* method,
                               const char* /*version*/, const char* data, std::size_t* size, void** state) {
    const auto& server = *static_cast<WebServer*>(context);
    if (*state == nullptr) {
      auto request = std::make_unique<WebRequest>(request_of(connection, path, method));
      if (auto refused = body_refusal(*request, server.limits_.body_bytes))
        return respond(connection, std::move(*refused));
      *state = request.release();
      return MHD_YES;
    }
    auto& request = *static_cast<WebRequest*>(*state);
    if (*size == 0) return respond(connection, server.handler_(request));
    request.body.append(data, std::exchange(*size, 0));
    return MHD_YES;
  }

  static void on_end(void* /*context*/, MHD_Connection* /*connection*/, void** state,
                     MHD_RequestTerminationCode /*why*/) {
    const std::unique_ptr<WebRequest> request(static_cast<WebRequest*>(std::exchange(*state, nullptr)));
  }
};

std::expected<std::unique_ptr<WebServer>, std::string> WebServer::open(const WebOptions& options, Handler handler) {
  std::unique_ptr<WebServer> server(new WebServer(options.limits, std::move(handler)));
  const bool tls = !options.certificate.empty();
  if (tls) {
    auto certificate = read_file(options.certificate, kMaxPemBytes);
    auto key = read_file(options.key, kMaxPemBytes);
    if (!certificate || !key) return std::unexpected(certificate ? key.error() : certificate.error());
    server->certificate_ = std::move(*certificate);
    server->key_ = std::move(*key);
  }
  auto socket = listen_on(options.address, options.port);
  if (!socket) return std::unexpected(socket.error());
  server->port_ = socket_end(socket->get(), ::getsockname).second;
  // Without TLS, the first MHD_OPTION_END ends the list.
  server->daemon_ = MHD_start_daemon(
      MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | (tls ? MHD_USE_TLS : MHD_NO_FLAG), 0,
      nullptr, nullptr, Callbacks::on_request, server.get(), MHD_OPTION_LISTEN_SOCKET, socket->release(),
      MHD_OPTION_NOTIFY_COMPLETED, Callbacks::on_end, nullptr, MHD_OPTION_CONNECTION_LIMIT, options.limits.connections,
      MHD_OPTION_PER_IP_CONNECTION_LIMIT, options.limits.connections_per_address, MHD_OPTION_CONNECTION_TIMEOUT,
      options.limits.idle_s, tls ? MHD_OPTION_HTTPS_PRIORITIES : MHD_OPTION_END, kTlsVersions,
      MHD_OPTION_HTTPS_MEM_CERT, server->certificate_.c_str(), MHD_OPTION_HTTPS_MEM_KEY, server->key_.c_str(),
      MHD_OPTION_END);
  if (server->daemon_ != nullptr) return server;
  if (!tls) return std::unexpected(errno_text("cannot start the web server"));
  return std::unexpected(options.certificate + " and " + options.key +
                         " are not a PEM certificate and its unencrypted key");
}

WebServer::~WebServer() {
  if (daemon_ != nullptr) MHD_stop_daemon(daemon_);
}

}  // namespace hapair::dashboard
