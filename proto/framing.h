// Framing on the control socket: each message follows its length, as four little-endian bytes.
#pragma once

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::control {

inline constexpr std::uint32_t kControlProtocol = 1;
inline constexpr std::size_t kMaxRequestBytes = 1U << 20;
inline constexpr std::size_t kMaxReplyBytes = 64U << 20;  // the limit that a client accepts from hapaird

std::string framed(const google::protobuf::MessageLite& message);

// Splits an untrusted byte stream into messages.
class FrameReader {
 public:
  explicit FrameReader(std::size_t max_bytes) : max_bytes_(max_bytes) {}
  void add(std::string_view bytes);
  // The next message, or empty while it is incomplete. The error is an announced length that is too large, after which
  // the stream is unusable.
  std::expected<std::optional<std::string>, std::uint32_t> next();
  [[nodiscard]] bool empty() const { return used_ == buffer_.size(); }

 private:
  std::size_t max_bytes_;
  std::string buffer_;
  std::size_t used_ = 0;  // bytes of `buffer_` that have been returned
};

}  // namespace hapair::control
