// Wraps cpp-httplib with limits on request time, request size and concurrent clients. An event stream holds no thread:
// its connection is handed over once the request is read.
#pragma once

#include <httplib.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>

#include "agent/tools/dashboard/wire.h"

namespace hapair::dashboard {

struct WebLimits {
  std::size_t threads = 16;
  std::size_t waiting = 512;          // connections that wait for a thread; further ones are closed
  std::size_t request_bytes = 65536;  // with its headers
  std::size_t body_bytes = 4096;
  Duration to_ask = std::chrono::seconds(5);    // from the connect until the request is complete
  Duration to_read = std::chrono::seconds(10);  // for the answer
};

// Refusals by kind, since the start.
struct WebCounters {
  std::atomic<std::uint64_t> turned_away{0};  // the queue was full
  std::atomic<std::uint64_t> slow{0};         // the request did not come in time
  std::atomic<std::uint64_t> oversized{0};
};

class WebServer final : public httplib::Server {
 public:
  using TakeWire = std::function<void(Wire)>;

  WebServer(WebLimits limits, TlsContext tls, TakeWire take_wire);
  // Returns the port, or 0 on failure. `port` 0 picks any.
  int bind(const std::string& address, int port);
  // Call from a handler. No answer is sent, and `take_wire` gets the connection after the handler returns.
  static void give_away();

  [[nodiscard]] bool has_tls() const { return tls_ != nullptr; }
  [[nodiscard]] const WebLimits& limits() const { return limits_; }
  [[nodiscard]] WebCounters& counters() { return counters_; }

 private:
  bool process_and_close_socket(socket_t socket) override;

  WebLimits limits_;
  TlsContext tls_;
  TakeWire take_wire_;
  WebCounters counters_;
};

}  // namespace hapair::dashboard
