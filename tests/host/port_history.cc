// A consumer that writes and sends without a pause, and prints everything that happens. See port_faults_test.py.
//
// usage: port_history SOCKET ring|direct FILE
// SIGUSR1 makes it stop posting. It then prints "idle" once nothing is outstanding, and waits without a timeout.
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <string_view>

#include "ccm/client/hapair_ports.h"

namespace {

constexpr std::size_t kSlots = 64;
constexpr std::size_t kSlotBytes = 32768;
constexpr std::uint64_t kOutstanding = 24;
constexpr unsigned kPatienceMs = 30'000;

volatile std::sig_atomic_t stopped = 0;
hapair_client* client = nullptr;
std::uint64_t last_id = 0;
std::uint64_t outstanding = 0;
std::uint64_t writes = 0;

struct Message {
  std::uint64_t id;
  std::uint64_t offset;  // where the previous operation has written its ID, at both ends of `bytes`
  std::uint64_t bytes;
};

std::uint64_t now_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return static_cast<std::uint64_t>(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

void note(const char* what, std::uint64_t first = 0, std::uint64_t second = 0) {
  std::printf("%lu %s %lu %lu\n", now_ns(), what, first, second);
}

void on_message(void* /*user*/, unsigned port, const void* bytes, std::size_t size) {
  Message message{};
  if (size == sizeof message) std::memcpy(&message, bytes, size);
  const unsigned char* const written = hapair_port_memory(client, port, nullptr) + message.offset;
  std::array<std::uint64_t, 2> ends{};
  std::memcpy(ends.data(), written, 8);
  std::memcpy(&ends[1], written + message.bytes - 8, 8);
  note("got", message.id, ends[0] < ends[1] ? ends[0] : ends[1]);
}

const hapair_port_callbacks kCallbacks{.partner_ready =
                                           [](void*, unsigned port) {
                                             note("ready");
                                             ::usleep(30'000);  // a partner that could write now would do so
                                             std::memset(hapair_port_memory(client, port, nullptr), 0,
                                                         kSlots * kSlotBytes);
                                           },
                                       .port_moved = [](void*, unsigned) { note("moved"); },
                                       .partner_gone = [](void*, unsigned, int) { note("gone"); },
                                       .completed =
                                           [](void*, unsigned, std::uint64_t id, int result) {
                                             --outstanding;
                                             note("ended", id, static_cast<std::uint64_t>(result));
                                           },
                                       .received = on_message};

void count_post(int result) {
  if (result == HAPAIR_OK) ++outstanding;
  if (result != HAPAIR_OK) note("refused", last_id, static_cast<std::uint64_t>(result));
}

// Each slot is always written with the same length.
void post() {
  const std::size_t slot = writes++ % kSlots;
  const Message message{last_id + 2, slot * kSlotBytes, slot % 4 == 0 ? kSlotBytes : 64};
  unsigned char* const source = hapair_port_staging(client, 0, nullptr) + message.offset;
  note("write", ++last_id);
  std::memcpy(source, &last_id, 8);
  std::memcpy(source + message.bytes - 8, &last_id, 8);
  count_post(hapair_port_write(client, 0, last_id, source, message.bytes, message.offset));
  note("send", ++last_id);
  count_post(hapair_port_send(client, 0, last_id, &message, sizeof message));
}

void run() {
  note("opened", static_cast<std::uint64_t>(hapair_ports_direct(client)));
  for (bool idle = false; hapair_alive(client) != 0;) {
    while (stopped == 0 && outstanding < kOutstanding && hapair_port_ready(client, 0, nullptr) != 0) post();
    if (stopped != 0 && outstanding == 0 && !idle) note("idle");
    idle = stopped != 0 && outstanding == 0;
    (void)hapair_wait(client, &kCallbacks, nullptr, idle ? -1 : 100);
    ::usleep(1000);
  }
  (void)hapair_dispatch(client, &kCallbacks, nullptr);
  note("closed", static_cast<std::uint64_t>(hapair_port_ready(client, 0, nullptr)));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
  (void)std::signal(SIGUSR1, [](int) { stopped = 1; });
  const hapair_ports_request request{1, kSlots * kSlotBytes, kSlots * kSlotBytes, 0, 1};
  const hapair_ports_options options{sizeof options, std::string_view(argv[2]) == "direct" ? 1 : 0, {argv[3]}};
  for (;; ::usleep(10'000)) {
    last_id = now_ns();
    client = hapair_client_open(argv[1], "history", 0, kPatienceMs, nullptr, nullptr, 0);
    hapair_ports_options used = options;
    if (*argv[3] == '\0') used.files[0] = nullptr;
    if (client != nullptr && hapair_ports_open_with(client, &request, &used, kPatienceMs, nullptr, 0) == HAPAIR_OK)
      run();
    hapair_client_close(client);
  }
}
