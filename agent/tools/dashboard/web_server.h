// An HTTP server on libmicrohttpd, which handles TLS, the connections and their threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/tools/dashboard/local_user.h"
#include "agent/tools/render/json.h"

struct MHD_Daemon;

namespace hapair::dashboard {

struct WebRequest {
  using Values = std::multimap<std::string, std::string>;

  std::string method;
  std::string path;
  Values headers;  // their names are in lower case
  Values parameters;
  Values cookies;
  std::string body;
  TcpEnds ends;

  // These are empty unless the name occurs exactly once.
  [[nodiscard]] std::string header(const std::string& name) const { return only(headers, name); }
  [[nodiscard]] std::string parameter(const std::string& name) const { return only(parameters, name); }
  [[nodiscard]] std::string cookie(const std::string& name) const { return only(cookies, name); }

 private:
  static std::string only(const Values& values, const std::string& name) {
    return values.count(name) == 1 ? values.find(name)->second : "";
  }
};

struct WebResponse {
  unsigned status = 200;
  std::string body{};
  std::map<std::string, std::string> headers{};
};

WebResponse json_response(const cli::Json& json, unsigned status = 200);
WebResponse refusal(unsigned status, const std::string& why);

struct WebLimits {
  unsigned connections = 256;  // each has a thread; further ones are closed
  unsigned connections_per_address = 128;
  unsigned idle_s = 10;
  std::size_t body_bytes = 4096;
};

struct WebOptions {
  std::string address;
  std::uint16_t port = 0;     // 0: any
  std::string certificate{};  // the names of PEM files; empty: no TLS
  std::string key{};
  WebLimits limits{};
};

class WebServer {
 public:
  // It is called from many threads, with the whole body.
  using Handler = std::function<WebResponse(const WebRequest&)>;

  static std::expected<std::unique_ptr<WebServer>, std::string> open(const WebOptions& options, Handler handler);
  WebServer(const WebServer&) = delete;
  WebServer& operator=(const WebServer&) = delete;
  ~WebServer();

  [[nodiscard]] int port() const { return port_; }

 private:
  struct Callbacks;
  WebServer(WebLimits limits, Handler handler) : limits_(limits), handler_(std::move(handler)) {}

  WebLimits limits_;
  Handler handler_;
  std::string certificate_;
  std::string key_;
  MHD_Daemon* daemon_ = nullptr;
  int port_ = 0;
};

}  // namespace hapair::dashboard
