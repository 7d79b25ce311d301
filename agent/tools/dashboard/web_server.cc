#include "agent/tools/dashboard/web_server.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstring>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

namespace hapair::dashboard {
namespace {

constexpr Duration kShutdownGrace = std::chrono::seconds(1);
constexpr int kBacklog = 128;  // httplib uses 5, but all pages reconnect at once after a restart

thread_local bool turned_away = false;

// A thread pool with a bounded queue. httplib's own queue is unbounded.
class BoundedPool final : public httplib::TaskQueue {
 public:
  explicit BoundedPool(const WebLimits& limits) : most_waiting_(limits.waiting) {
    for (std::size_t i = 0; i < limits.threads; ++i) threads_.emplace_back([this] { work(); });
  }
  // The return type of enqueue() is void in cpp-httplib 0.11 and bool in 0.18.
  using Accepted = decltype(std::declval<httplib::TaskQueue>().enqueue({}));
  Accepted enqueue(std::function<void()> task) override {
    take(std::move(task));
    return static_cast<Accepted>(true);
  }
  void take(std::function<void()> task) {
    {
      const std::scoped_lock lock(mutex_);
      if (waiting_.size() < most_waiting_) {
        waiting_.push_back(std::move(task));
        task = nullptr;
      }
    }
    if (!task) return wake_.notify_one();
    turned_away = true;
    task();
    turned_away = false;
  }
  void shutdown() override {
    {
      const std::scoped_lock lock(mutex_);
      ended_ = true;
    }
    wake_.notify_all();
    for (std::thread& thread : threads_) thread.join();
  }

 private:
  void work() {
    while (true) {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return ended_ || !waiting_.empty(); });
      if (waiting_.empty()) return;
      const std::function<void()> task = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      task();
    }
  }

  std::size_t most_waiting_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> waiting_;
  bool ended_ = false;
  std::vector<std::thread> threads_;
};

// The stream from which httplib reads a request and to which it writes the answer.
class Conversation final : public httplib::Stream {
 public:
  Conversation(Wire& wire, const WebLimits& limits, WebCounters& counters)
      : wire_(&wire), limits_(&limits), counters_(&counters), ask_until_(SystemClock().now() + limits.to_ask) {}

  [[nodiscard]] Instant ask_until() const { return ask_until_; }
  void give_away() { given_away_ = true; }
  [[nodiscard]] bool given_away() const { return given_away_; }

  bool is_readable() const override { return true; }
  bool is_writable() const override { return true; }
  // Buffers the input, because httplib reads the headers byte by byte.
  ssize_t read(char* into, std::size_t size) override {
    if (used_ == held_) {
      const std::size_t most = std::min(buffer_.size(), limits_->request_bytes - taken_);
      if (most == 0) ++counters_->oversized;
      if (most == 0) return -1;
      held_ = wire_->read(std::span(buffer_).first(most), ask_until_);
      used_ = 0;
      taken_ += held_;
      if (held_ == 0) {
        if (SystemClock().now() >= ask_until_) ++counters_->slow;
        return taken_ == 0 ? 0 : -1;
      }
    }
    const std::size_t n = std::min(size, held_ - used_);
    std::memcpy(into, buffer_.data() + used_, n);
    used_ += n;
    return static_cast<ssize_t>(n);
  }
  ssize_t write(const char* bytes, std::size_t size) override {
    if (given_away_) return static_cast<ssize_t>(size);
    if (!write_until_) write_until_ = SystemClock().now() + limits_->to_read;
    return wire_->write({bytes, size}, *write_until_) ? static_cast<ssize_t>(size) : -1;
  }
  void get_remote_ip_and_port(std::string& ip, int& port) const override { name_of(::getpeername, ip, port); }
  void get_local_ip_and_port(std::string& ip, int& port) const override { name_of(::getsockname, ip, port); }
  socket_t socket() const override { return wire_->fd(); }

 private:
  template <class Ask>
  void name_of(Ask ask, std::string& ip, int& port) const {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    if (ask(wire_->fd(), reinterpret_cast<sockaddr*>(&address), &size) != 0) return;
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> service{};
    if (::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, host.data(), host.size(), service.data(),
                      service.size(), NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
      return;
    }
    ip = host.data();
    port = std::atoi(service.data());
  }

  Wire* wire_;
  const WebLimits* limits_;
  WebCounters* counters_;
  Instant ask_until_;
  std::optional<Instant> write_until_;
  bool given_away_ = false;
  std::array<char, 4096> buffer_{};
  std::size_t held_ = 0;
  std::size_t used_ = 0;
  std::size_t taken_ = 0;
};

thread_local Conversation* conversation = nullptr;

}  // namespace

WebServer::WebServer(WebLimits limits, TlsContext tls, TakeWire take_wire)
    : limits_(limits), tls_(std::move(tls)), take_wire_(std::move(take_wire)) {
  new_task_queue = [this] { return new BoundedPool(limits_); };
  set_payload_max_length(limits_.body_bytes);
  // Replace httplib's default socket options, which let a second program listen on the same port.
  set_socket_options([](socket_t socket) {
    const int on = 1;
    ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  });
}

int WebServer::bind(const std::string& address, int port) {
  const int bound = port == 0 ? bind_to_any_port(address) : bind_to_port(address, port) ? port : -1;
  if (bound <= 0) return 0;
  ::listen(svr_sock_, kBacklog);
  return bound;
}

void WebServer::give_away() {
  if (conversation != nullptr) conversation->give_away();
}

bool WebServer::process_and_close_socket(socket_t socket) {
  Wire wire(Fd(socket), tls_.get());
  if (turned_away) {
    ++counters_.turned_away;
    return false;
  }
  Conversation stream(wire, limits_, counters_);
  if (!wire.greet(stream.ask_until())) return false;
  conversation = &stream;
  bool closed = false;
  const auto prepare = [](httplib::Request& request) {
    // Compression costs more than it saves here, and the page needs no ranges.
    request.headers.erase("Accept-Encoding");
    request.ranges.clear();
  };
  // Later versions of cpp-httplib also take the addresses.
  const bool answered = [&](auto& from) {
    if constexpr (requires { this->process_request(from, true, closed, prepare); }) {
      return this->process_request(from, true, closed, prepare);
    } else {
      std::string remote;
      std::string local;
      int remote_port = 0;
      int local_port = 0;
      from.get_remote_ip_and_port(remote, remote_port);
      from.get_local_ip_and_port(local, local_port);
      return this->process_request(from, remote, remote_port, local, local_port, true, closed, prepare);
    }
  }(stream);
  conversation = nullptr;
  if (stream.given_away()) {
    take_wire_(std::move(wire));
  } else {
    wire.finish(SystemClock().now() + kShutdownGrace);
  }
  return answered;
}

}  // namespace hapair::dashboard
