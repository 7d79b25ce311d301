// A consumer whose every byte can be checked afterwards. See port_protection_test.py.
//
// usage: port_records SOCKET ring|direct send|receive FILE
// The sender writes each record, reads it back and announces it with a message. No record is tried twice, so nothing
// repairs a wrong byte. At SIGTERM, FILE gets the receiver's memory, or what the sender has read back.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <string>
#include <string_view>

#include "ccm/client/hapair_ports.h"

namespace {

constexpr std::size_t kRecords = 48;
constexpr std::size_t kRecordBytes = 65536;  // two frames
constexpr std::size_t kBytes = kRecords * kRecordBytes;
constexpr unsigned kPatienceMs = 30'000;

volatile std::sig_atomic_t stopped = 0;
unsigned outstanding = 0;
bool connected = false;

std::string text_for(std::size_t record) { return "secret record " + std::to_string(10 + record); }

void post_record(hapair_client* client, std::size_t record) {
  const std::string text = text_for(record);
  const std::size_t offset = record * kRecordBytes;
  unsigned char* const source = hapair_port_staging(client, 0, nullptr);
  for (std::size_t at = 0; at < kRecordBytes; at += text.size()) std::ranges::copy(text, source + at);
  unsigned char* const copy = hapair_port_memory(client, 0, nullptr) + offset;
  for (const int result : {hapair_port_write(client, 0, 0, source, kRecordBytes, offset),
                           hapair_port_read(client, 0, 0, copy, kRecordBytes, offset),
                           hapair_port_send(client, 0, 1 + record, text.data(), text.size())}) {
    if (result == HAPAIR_OK) ++outstanding;
    connected &= result == HAPAIR_OK;
  }
  hapair_flush(client);
}

void on_connected(void* /*user*/, unsigned /*port*/) { connected = true; }

void on_completed(void* /*user*/, unsigned /*port*/, std::uint64_t id, int result) {
  --outstanding;
  connected &= result == HAPAIR_DONE;
  if (id != 0 && result == HAPAIR_DONE) std::printf("done %s\n", text_for(id - 1).c_str());
}

void on_received(void* /*user*/, unsigned /*port*/, const void* message, std::size_t bytes) {
  std::printf("got %.*s\n", static_cast<int>(bytes), static_cast<const char*>(message));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
  (void)std::signal(SIGTERM, [](int) { stopped = 1; });
  const hapair_ports_request request{1, kBytes, kRecordBytes, 1, 1};
  const hapair_ports_options options{sizeof options, std::string_view(argv[2]) == "direct" ? 1 : 0, {}};
  hapair_client* const client = hapair_client_open(argv[1], "records", 0, kPatienceMs, nullptr, nullptr, 0);
  if (client == nullptr || hapair_ports_open_with(client, &request, &options, kPatienceMs, nullptr, 0) != HAPAIR_OK)
    return 1;
  std::printf("path %s\n", hapair_ports_direct(client) != 0 ? "direct" : "ring");
  const hapair_port_callbacks callbacks{on_connected, on_connected, nullptr, on_completed, on_received};
  for (std::size_t next = std::string_view(argv[3]) == "send" ? 0 : kRecords; stopped == 0;) {
    if (next < kRecords && outstanding == 0 && connected) post_record(client, next++);
    (void)hapair_wait(client, &callbacks, nullptr, 20);
  }
  std::ofstream(argv[4]).write(reinterpret_cast<const char*>(hapair_port_memory(client, 0, nullptr)), kBytes);
  hapair_client_close(client);
  return 0;
}
