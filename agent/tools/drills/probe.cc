#include "agent/tools/drills/probe.h"

#include <fmt/core.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <functional>
#include <memory>
#include <sstream>

#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/tools/drills/iscsi_reads.h"
#include "agent/tools/drills/nfs_requests.h"
#include "agent/tools/drills/smb_echoes.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/fd.h"

namespace hapair::drills {
namespace {

using std::chrono::milliseconds;

constexpr Duration kPace = milliseconds(10);  // from the start of one try to the next
// TCP repeats a lost packet after a second. A new attempt notices sooner that the service is back.
constexpr Duration kConnectTimeout = milliseconds(50);
constexpr Duration kAnswerTimeout = milliseconds(250);
constexpr Duration kCommandTimeout = std::chrono::seconds(5);

std::expected<ProbeTarget, std::string> wrong(const std::string& text) {
  return std::unexpected(
      fmt::format("found \"{}\"; allowed: tcp:HOST:PORT, http://HOST[:PORT]/PATH, iscsi://HOST[:PORT]/IQN/LUN, "
                  "nfs://HOST/PATH, smb://HOST[:PORT], command:WORDS (with an absolute program path)",
                  text));
}

// "[fd00::1]:80" or "10.0.0.1:80".
bool split_host(std::string_view text, ProbeTarget& out) {
  const std::size_t colon = text.rfind(':');
  if (colon != std::string_view::npos && text.find(']', colon) == std::string_view::npos) {
    out.port = text.substr(colon + 1);
    text = text.substr(0, colon);
  }
  if (text.size() > 2 && text.front() == '[' && text.back() == ']') text = text.substr(1, text.size() - 2);
  out.host = text;
  const bool digits = std::ranges::all_of(out.port, [](char c) { return c >= '0' && c <= '9'; });
  return !out.host.empty() && !out.port.empty() && out.port.size() <= 5 && digits;
}

int left_ms(Instant until) {
  const auto left = std::chrono::ceil<milliseconds>(until - SystemClock().now()).count();
  return static_cast<int>(std::max<std::int64_t>(left, 0));
}

Fd connected(const addrinfo& address, Instant until) {
  Fd fd(::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return {};
  if (::connect(fd.get(), address.ai_addr, address.ai_addrlen) == 0) return fd;
  pollfd wait{.fd = fd.get(), .events = POLLOUT, .revents = 0};
  int error = 0;
  socklen_t size = sizeof error;
  const bool answered = errno == EINPROGRESS && ::poll(&wait, 1, left_ms(until)) == 1 &&
                        ::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
  return answered ? std::move(fd) : Fd();
}

// This and the following functions return an error, or an empty string.
std::string served(const ProbeTarget& target, const Fd& fd, Instant until) {
  const std::string request =
      fmt::format("GET {} HTTP/1.0\r\nHost: {}\r\nConnection: close\r\n\r\n", target.path, target.host);
  if (::send(fd.get(), request.data(), request.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(request.size())) {
    return "the request could not be sent";
  }
  std::string head;
  constexpr std::size_t kStatusLine = 12;  // "HTTP/1.1 200"
  while (head.size() < kStatusLine) {
    pollfd wait{.fd = fd.get(), .events = POLLIN, .revents = 0};
    std::array<char, 512> bytes{};
    if (::poll(&wait, 1, left_ms(until)) != 1) return "no answer in time";
    const ssize_t n = ::recv(fd.get(), bytes.data(), bytes.size(), 0);
    if (n <= 0) return "the connection ended before an answer";
    head.append(bytes.data(), static_cast<std::size_t>(n));
  }
  const bool well = head.starts_with("HTTP/1.") && (head[9] == '2' || head[9] == '3');
  return well ? std::string() : "the answer began with \"" + head.substr(0, kStatusLine) + "\"";
}

std::string ended_well(const std::vector<std::string>& words) {
  using End = agent::ProcessResult::End;
  const auto result = agent::run_tool(words, kCommandTimeout);
  if (result.end != End::exited) return "the command did not finish";
  return result.code == 0 ? std::string() : fmt::format("the command exited with status {}", result.code);
}

using Asking = std::function<std::string()>;  // makes one attempt

// The error says why the target cannot be probed at all.
std::expected<Asking, std::string> asking(const ProbeTarget& target) {
  using Kind = ProbeTarget::Kind;
  if (target.kind == Kind::command) return [words = target.words] { return ended_well(words); };
  if (target.kind == Kind::iscsi) {
    const std::string host = target.host.find(':') == std::string::npos ? target.host : "[" + target.host + "]";
    const auto reads = std::make_shared<IscsiReads>(iscsi::Target{
        .portal = host + ":" + target.port, .name = target.path, .initiator = initiator_name(), .lun = target.lun});
    return [reads] { return reads->once(); };
  }
  if (target.kind == Kind::nfs)
    return [requests = std::make_shared<NfsRequests>(target.host, target.path)] { return requests->once(); };
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(target.host.c_str(), target.port.c_str(), &hints, &found); error != 0) {
    return std::unexpected(fmt::format("{}: {}", target.host, ::gai_strerror(error)));
  }
  const std::shared_ptr<addrinfo> address(found, &::freeaddrinfo);
  if (target.kind == Kind::smb) {
    const auto connect = [address] { return connected(*address, SystemClock().now() + kConnectTimeout); };
    return [echoes = std::make_shared<SmbEchoes>(connect)] { return echoes->once(); };
  }
  return [target, address]() -> std::string {
    const Instant began = SystemClock().now();
    const Fd fd = connected(*address, began + kConnectTimeout);
    if (!fd.valid()) return "no connection";
    return target.kind == Kind::tcp ? std::string() : served(target, fd, began + kAnswerTimeout);
  };
}

// Reads single bytes, so that later input stays unread.
std::string first_line() {
  std::string line;
  for (char c = 0; line.size() < 4096 && ::read(STDIN_FILENO, &c, 1) == 1 && c != '\n';) line += c;
  return line;
}

// Returns false if the input has ended.
bool answer_orders(Duration wait_limit) {
  pollfd wait{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  const auto ms = std::chrono::ceil<milliseconds>(std::max(wait_limit, Duration{}));
  if (::poll(&wait, 1, static_cast<int>(ms.count())) <= 0) return true;
  std::array<char, 64> bytes{};
  const ssize_t n = ::read(STDIN_FILENO, bytes.data(), bytes.size());
  if (n <= 0) return false;
  const SystemClock clock;
  cli::print_json({{"now_ns", ns_of(clock.now())}, {"wall_us", clock.wall_us()}});
  return std::fflush(stdout) == 0;
}

}  // namespace

std::expected<ProbeTarget, std::string> parse_probe(const std::string& text) {
  ProbeTarget target;
  if (text.starts_with("tcp:")) {
    return split_host(std::string_view(text).substr(4), target) ? target : wrong(text);
  }
  if (text.starts_with("http://")) {
    target.kind = ProbeTarget::Kind::http;
    target.port = "80";
    const std::string_view rest = std::string_view(text).substr(7);
    const std::size_t slash = std::min(rest.find('/'), rest.size());
    target.path = slash == rest.size() ? "/" : rest.substr(slash);
    const bool one_word = target.path.find_first_of(" \r\n") == std::string::npos;
    return split_host(rest.substr(0, slash), target) && one_word ? target : wrong(text);
  }
  if (text.starts_with("iscsi://")) {
    target.kind = ProbeTarget::Kind::iscsi;
    target.port = "3260";
    // iscsi://HOST/TARGET/LUN
    const std::size_t host_end = text.find('/', 8);
    const std::size_t name_end = text.rfind('/');
    const auto lun = parse_number<std::uint16_t>(std::string_view(text).substr(name_end + 1));
    if (host_end >= name_end || !lun) return wrong(text);
    target.path = text.substr(host_end + 1, name_end - host_end - 1);
    target.lun = *lun;
    const std::size_t dot = target.path.find_first_not_of("abcdefghijklmnopqrstuvwxyz");
    const bool named = dot > 0 && dot < target.path.size() - 1 && target.path.find('.') == dot &&
                       target.path.find_first_of("/ ") == std::string::npos;
    return named && split_host(text.substr(8, host_end - 8), target) ? target : wrong(text);
  }
  if (text.starts_with("nfs://")) {
    target.kind = ProbeTarget::Kind::nfs;
    const std::size_t slash = text.find('/', 6);
    if (slash == std::string::npos) return wrong(text);
    target.path = text.substr(slash);
    // Refuse an explicit port, because libnfs gets the port from the server's port mapper.
    const std::string host = text.substr(6, slash - 6);
    const bool has_port = host.contains(':') && !host.ends_with(']');
    return !has_port && split_host(host + ":2049", target) ? target : wrong(text);
  }
  if (text.starts_with("smb://")) {
    target.kind = ProbeTarget::Kind::smb;
    target.port = "445";
    const std::string_view host = std::string_view(text).substr(6, text.size() - (text.ends_with('/') ? 7 : 6));
    return !host.contains('/') && split_host(host, target) ? target : wrong(text);
  }
  if (!text.starts_with("command:/")) return wrong(text);
  target.kind = ProbeTarget::Kind::command;
  std::istringstream words(text.substr(8));
  for (std::string word; words >> word;) target.words.push_back(word);
  return target;
}

cli::Exit probe(const cli::Common& common, const std::string& given) {
  const std::string text = given == kTargetFollows ? first_line() : given;
  const auto target = parse_probe(text);
  if (!target) return cli::complain(common, {cli::Exit::usage, "probe: " + target.error()});
  const auto ask = asking(*target);
  if (!ask) return cli::complain(common, {cli::Exit::failed, "probe: " + ask.error()});
  const SystemClock clock;
  Instant next = clock.now();
  while (answer_orders(next - clock.now())) {
    if (clock.now() < next) continue;
    const Instant began = clock.now();
    const std::string why = (*ask)();
    const Instant ended = clock.now();
    cli::Json line{{"at_ns", ns_of(began)}, {"took_us", (ended - began).count() / 1000}, {"ok", why.empty()}};
    if (!why.empty()) line["why"] = why;
    cli::print_json(line);
    if (std::fflush(stdout) != 0) break;
    next = std::max(began + kPace, ended);
  }
  return cli::Exit::ok;
}

}  // namespace hapair::drills
