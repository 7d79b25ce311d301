// Times operations of the C library, for tests/bench/mirror and tests/vm/run figures.
#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string_view>
#include <vector>

#include "ccm/client/hapair_ports.h"

namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* kUsage =
    "usage: port_times SOCKET ring|direct|polled MODE COUNT\n"
    "  answer  be the partner, until the other side has left\n"
    "  write   time a 4 KiB write until its completion; prints the minimum, median, maximum and mean in us\n"
    "  round   the same for a write and a message each way\n"
    "  stream  write 256 KiB at a time; prints bytes per second, and the longest gap of the partner's heartbeat in ms\n"
    "  calls   count this thread's system calls during COUNT writes; needs tracefs\n";
constexpr std::size_t kMemoryBytes = std::size_t{64} << 20U;
constexpr std::size_t kRecordBytes = std::size_t{256} << 10U;
constexpr unsigned kPatienceMs = 60'000;

struct Consumer {
  hapair_client* client = nullptr;
  bool polls = false;
  bool answers = false;
  bool ready = false;
  bool left = false;
  std::uint64_t completed = 0;
  std::uint64_t received = 0;
} self;

void require(bool holds, const char* what) {
  if (holds) return;
  (void)std::fprintf(stderr, "port_times: %s\n", what);
  std::exit(1);
}

void post_write(std::size_t offset, std::size_t bytes) {
  unsigned char* const staging = hapair_port_staging(self.client, 0, nullptr);
  require(hapair_port_write(self.client, 0, 0, staging + offset, bytes, offset) == HAPAIR_OK, "a write was refused");
}

void post_write_and_message() {
  post_write(0, 8);
  require(hapair_port_send(self.client, 0, 0, "12345678", 8) == HAPAIR_OK, "a message was refused");
}

const hapair_port_callbacks kCallbacks{.partner_ready = [](void*, unsigned) { self.ready = true; },
                                       .port_moved = nullptr,
                                       .partner_gone = [](void*, unsigned, int left) { self.left |= left != 0; },
                                       .completed =
                                           [](void*, unsigned, std::uint64_t, int result) {
                                             require(result == HAPAIR_DONE || self.answers, "an operation has failed");
                                             ++self.completed;
                                           },
                                       .received =
                                           [](void*, unsigned, const void*, std::size_t) {
                                             ++self.received;
                                             if (self.answers) post_write_and_message();
                                           }};

// A polling consumer also dispatches now and then.
void turn() {
  constexpr int kPolls = 20'000;
  for (int i = 0; self.polls && i < kPolls; ++i) {
    if (hapair_poll(self.client, &kCallbacks, nullptr) > 0) return;
  }
  (void)hapair_wait(self.client, &kCallbacks, nullptr, self.polls ? 0 : -1);
}

void write_once() {
  const std::uint64_t before = self.completed;
  post_write(0, 4096);
  hapair_flush(self.client);
  while (self.completed == before) turn();
}

void round_once() {
  const std::uint64_t before = self.received;
  post_write_and_message();
  hapair_flush(self.client);
  while (self.received == before) turn();
}

void print_times(void (*once)(), std::size_t count) {
  std::vector<double> us(count);
  double total_us = 0;
  for (double& each : us) {
    const auto began = Clock::now();
    once();
    total_us += each = std::chrono::duration<double, std::micro>(Clock::now() - began).count();
  }
  std::ranges::sort(us);
  std::printf("%.1f %.1f %.1f %.1f\n", us.front(), us[count / 2], us.back(), total_us / static_cast<double>(count));
}

// `span_bytes` of both sides' memory are used in turn.
void stream(std::size_t count, std::size_t span_bytes) {
  constexpr std::uint64_t kOutstanding = 16;
  self.completed = 0;
  hapair_partner partner{};
  std::int64_t heard_ns = 0;
  std::int64_t gap_ns = 0;
  const auto began = Clock::now();
  for (std::uint64_t posted = 0; self.completed < count; turn()) {
    for (; posted < count && posted - self.completed < kOutstanding; ++posted)
      post_write(posted * kRecordBytes % span_bytes, kRecordBytes);
    hapair_partner_get(self.client, &partner);
    if (heard_ns != 0) gap_ns = std::max(gap_ns, partner.heard_at_ns - heard_ns);
    heard_ns = partner.heard_at_ns;
  }
  const double seconds = std::chrono::duration<double>(Clock::now() - began).count();
  std::printf("%.0f %.1f\n", static_cast<double>(count * kRecordBytes) / seconds, static_cast<double>(gap_ns) / 1e6);
}

void count_calls(std::size_t count) {
  perf_event_attr event{};
  event.type = PERF_TYPE_TRACEPOINT;
  event.size = sizeof event;
  std::ifstream("/sys/kernel/tracing/events/raw_syscalls/sys_enter/id") >> event.config;
  const auto counter = static_cast<int>(::syscall(SYS_perf_event_open, &event, 0, -1, -1, 0));
  const auto calls = [counter] {
    std::uint64_t value = 0;
    require(::read(counter, &value, sizeof value) == sizeof value, "system calls cannot be counted");
    return value;
  };
  const auto write_polled = [] {
    const std::uint64_t before = self.completed;
    post_write(0, 4096);
    hapair_flush(self.client);
    while (self.completed == before) (void)hapair_poll(self.client, &kCallbacks, nullptr);
  };
  write_polled();  // starts the library's timer
  const std::uint64_t before = calls();
  for (std::size_t i = 0; i < count; ++i) write_polled();
  std::printf("%lu\n", calls() - before - 1);
}

void open_port(const char* socket, bool direct, std::size_t bytes) {
  std::array<char, 256> error{};
  const hapair_ports_request request{1, bytes, bytes, 0, 1};
  const hapair_ports_options options{sizeof options, direct ? 1 : 0, {}};
  self.client = hapair_client_open(socket, "port-times", 0, kPatienceMs, nullptr, error.data(), error.size());
  require(self.client != nullptr && hapair_ports_open_with(self.client, &request, &options, kPatienceMs, error.data(),
                                                           error.size()) == HAPAIR_OK,
          error.data());
  require((hapair_ports_direct(self.client) != 0) == direct, "the port is not direct");
  while (!self.ready) (void)hapair_wait(self.client, &kCallbacks, nullptr, -1);
}

}  // namespace

int main(int argc, char** argv) {
  require(argc == 5, kUsage);
  const std::string_view path = argv[2];
  const std::string_view mode = argv[3];
  const std::size_t count = std::strtoul(argv[4], nullptr, 10);
  const char* const span = std::getenv("SPAN_BYTES");
  const std::size_t bytes = span != nullptr ? std::strtoul(span, nullptr, 10) : kMemoryBytes;
  self.answers = mode == "answer";
  open_port(argv[1], path != "ring", bytes);
  std::memset(hapair_port_staging(self.client, 0, nullptr), 1, bytes);
  if (!self.answers) round_once();
  while (!self.answers && self.completed < 2) turn();
  self.polls = path == "polled";
  while (self.answers && !self.left) turn();
  if (mode == "write") print_times(write_once, count);
  if (mode == "round") print_times(round_once, count);
  if (mode == "calls") count_calls(count);
  if (mode == "stream") {
    require(hapair_watch_open(self.client, nullptr, kPatienceMs, nullptr, 0) == HAPAIR_OK, "cannot watch the partner");
    stream(count, bytes);
  }
  hapair_client_close(self.client);
  return 0;
}
