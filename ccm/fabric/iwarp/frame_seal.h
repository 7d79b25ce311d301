// Encrypts and authenticates the frames of one connection, with libcrypto's AES-256-GCM. The bytes are the same on
// every processor. It allocates only in make().
//
// A sealed frame replaces MPA's: the u16 length of the ULPDU, which is only authenticated, the encrypted ULPDU, and a
// 16-byte tag. The nonce is the frame's number in its direction. It is not sent, so a frame that is repeated, moved or
// follows a missing one fails its tag.
//
// Invariant: no key seals two frames with one nonce.
//   1. Each connection has its own key (port_gate.h), from which each direction derives its own.
//   2. One object seals all frames of a direction, and counts them. A direct port's client makes its own connection.
//   3. A forked child's copy of the object seals nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>

#include "ccm/fabric/iwarp/mpa.h"
#include "ccm/wire/mac.h"

struct evp_cipher_ctx_st;

namespace hapair::ccm::iwarp {

inline constexpr std::size_t kSealTagBytes = 16;
constexpr std::size_t sealed_frame_bytes(std::size_t length) { return kFpduLengthBytes + length + kSealTagBytes; }

class FrameSeal {
 public:
  enum class Role : std::uint8_t { initiator, responder };
  // A key then seals at most 4 GiB, far below GCM's limit.
  static constexpr std::uint64_t kFramesPerKey = 65536;

  static std::expected<std::unique_ptr<FrameSeal>, std::string> make();

  // seal() and open() fail before begin(), after end(), and after either has failed.
  void begin(const Key& connection, Role role);
  void end() { process_ = 0; }

  // `frame` begins with `head_bytes` of length and DDP header, and has room for `payload` and the tag.
  [[nodiscard]] bool seal(std::span<std::byte> frame, std::size_t head_bytes, std::span<const std::byte> payload);
  // Decrypts a whole frame in place. If it fails, nothing in `frame` may be used.
  [[nodiscard]] bool open(std::span<std::byte> frame);

 private:
  struct FreeContext {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  struct Direction {
    std::unique_ptr<evp_cipher_ctx_st, FreeContext> context;
    Key key;
    std::uint64_t frames = 0;
  };

  FrameSeal() = default;
  bool begin_frame(Direction& direction, std::span<const std::byte> frame) const;

  Direction out_;
  Direction in_;
  std::uint64_t process_ = 0;  // the process that called begin()
};

}  // namespace hapair::ccm::iwarp
