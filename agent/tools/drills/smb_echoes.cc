#include "agent/tools/drills/smb_echoes.h"

#include <poll.h>
#include <sys/socket.h>
#include <array>

namespace hapair::drills {
namespace {

using namespace std::string_view_literals;

// The layouts are those of MS-SMB2, sections 2.1, 2.2.1.2, 2.2.3 and 2.2.28.
constexpr std::uint8_t kSmbNegotiate = 0;
constexpr std::uint8_t kSmbEcho = 13;
constexpr std::size_t kSmbLengthBytes = 4;
constexpr std::size_t kSmbHeaderBytes = 64;
constexpr std::string_view kSmbMagic = "\xfeSMB";
constexpr std::string_view kSmbEchoBody = "\x04\0\0\0"sv;
constexpr int kSmbNegotiateMs = 2000;  // Samba starts a process for each connection
constexpr int kSmbAnswerMs = 250;
constexpr const char* kSmbEnded = "the connection ended";

// Offers the dialects 2.1 and 3.0.2.
std::string negotiate_body() {
  std::string body(36, '\0');
  body[0] = 36;
  body[2] = 2;
  body[4] = 1;
  return body.append("\x10\x02\x02\x03");
}

std::size_t smb_message_bytes(const std::string& received) {
  std::size_t length = 0;
  for (std::size_t i = 1; i < kSmbLengthBytes; ++i) length = length << 8U | static_cast<unsigned char>(received[i]);
  return kSmbLengthBytes + length;
}

}  // namespace

std::string SmbEchoes::exchange(std::uint8_t command, std::string_view body, int wait_ms) {
  std::string header = std::string(kSmbMagic).append(kSmbHeaderBytes - kSmbMagic.size(), '\0');
  header[4] = kSmbHeaderBytes;
  header[12] = static_cast<char>(command);
  header[14] = 1;  // asks for the credit of the next request
  for (unsigned i = 0; i < sizeof message_id_; ++i) header[24 + i] = static_cast<char>(message_id_ >> (8 * i));
  ++message_id_;
  header.append(body);
  const std::string request = std::string(3, '\0') + static_cast<char>(header.size()) + header;
  if (::send(socket_.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0) return kSmbEnded;
  std::string received;
  while (received.size() < kSmbLengthBytes || received.size() < smb_message_bytes(received)) {
    pollfd wait{.fd = socket_.get(), .events = POLLIN, .revents = 0};
    if (::poll(&wait, 1, wait_ms) != 1) return "no answer in time";
    std::array<char, 1024> bytes{};
    const ssize_t length = ::recv(socket_.get(), bytes.data(), bytes.size(), 0);
    if (length <= 0) return kSmbEnded;
    received.append(bytes.data(), static_cast<std::size_t>(length));
  }
  const bool succeeded = received.size() >= kSmbLengthBytes + kSmbHeaderBytes && received.substr(4, 4) == kSmbMagic &&
                         received.substr(12, 4) == "\0\0\0\0"sv;
  return succeeded ? "" : "the server refused the request";
}

// Samba closes a connection without a login after a while. That is no outage if a new one works at once.
std::string SmbEchoes::once() {
  std::string why = socket_.valid() ? exchange(kSmbEcho, kSmbEchoBody, kSmbAnswerMs) : kSmbEnded;
  if (why == kSmbEnded) {
    socket_ = connect_();
    message_id_ = 0;
    why = socket_.valid() ? exchange(kSmbNegotiate, negotiate_body(), kSmbNegotiateMs) : "no connection";
  }
  if (!why.empty()) socket_.reset();
  return why;
}

}  // namespace hapair::drills
