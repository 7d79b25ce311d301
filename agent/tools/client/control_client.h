// A blocking client of hapaird's control socket. Its errors include a remedy.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "proto/control.pb.h"
#include "proto/framing.h"

namespace hapair::cli {

// Exit statuses, as documented in `hapair --help`.
enum class Exit : std::uint8_t { ok = 0, failed = 1, usage = 2, not_running = 3, configuration = 78 };

struct Failure {
  Exit exit = Exit::failed;
  std::string text;
  bool other_release = false;  // hapaird speaks another version of the control protocol
};

// hapaird's status, or why there is none.
using OptionalStatus = std::expected<control::v1::StatusReply, std::string>;

inline constexpr Duration kAgentTimeout = std::chrono::seconds(10);  // a healthy hapaird answers within milliseconds

class ControlClient {
 public:
  // `wait_limit` applies separately to connecting, sending and each answer.
  static std::expected<ControlClient, Failure> connect(const std::string& socket_path,
                                                       Duration wait_limit = kAgentTimeout);

  // One request and its reply; an Error in it is a Failure.
  std::expected<control::v1::Reply, Failure> ask(control::v1::Request request);
  // For callers with an event loop: send without waiting, and collect a reply if a whole one has arrived.
  void send(control::v1::Request request);
  std::expected<std::optional<control::v1::Reply>, Failure> take();
  [[nodiscard]] int fd() const { return fd_.get(); }
  // The next event after a Follow request. Waits without a timeout.
  std::expected<control::v1::RecordEntry, Failure> next_followed();

 private:
  ControlClient(Fd fd, std::string path, Duration wait_limit)
      : fd_(std::move(fd)), path_(std::move(path)), wait_limit_(wait_limit) {}
  std::expected<control::v1::Reply, Failure> receive(bool without_end);
  // Uses only the bytes that are already buffered.
  std::expected<std::optional<control::v1::Reply>, Failure> next_whole();

  Fd fd_;
  std::string path_;
  Duration wait_limit_;
  control::FrameReader reader_{control::kMaxReplyBytes};
};

}  // namespace hapair::cli
