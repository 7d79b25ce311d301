// One iSCSI session, for the demonstration's client and a drill's probe. A failed session is discarded and replaced,
// because libiscsi's own reconnect waits many seconds for TCP's timeouts.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::iscsi {

struct Timeouts {
  // TCP repeats a SYN only after a second. Reconnecting sooner finds a moved address faster.
  Duration connect = std::chrono::milliseconds(20);
  Duration dial = std::chrono::milliseconds(150);  // including the login
  Duration operation = std::chrono::milliseconds(200);
};
inline constexpr Duration kRedialAfter = std::chrono::milliseconds(5);

struct Target {
  std::string portal;     // HOST:PORT, an IPv6 address in brackets
  std::string name;       // the target's IQN
  std::string initiator;  // this client's IQN
  int lun = 1;
};

class Session {
 public:
  enum class State : std::uint8_t { dialling, ready, failed };
  // `ok` is true if the target acknowledged the operation. If the session fails there is no call, and the owner must
  // resend it.
  using Done = std::function<void(Instant now, std::uint64_t tag, bool ok)>;

  Session(const Target& target, const Timeouts& wait_limit, Instant now, Done done);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  [[nodiscard]] State state() const;
  [[nodiscard]] const std::string& reason() const;  // set for `failed`
  // The timeouts for the session that replaces this one. A target that accepts a login but answers no operation in
  // time is slow, so it gets more time. Otherwise each new session would only lengthen its queue.
  [[nodiscard]] Timeouts next_timeouts(const Timeouts& usual) const;
  [[nodiscard]] int fd() const;
  [[nodiscard]] short events() const;
  // Handles socket events, and fails the session if its login or oldest operation has timed out.
  void service(Instant now, short revents);

  // Call these only while ready. The buffer must live until `done` or the end of the session. With `durable`, a write
  // has FUA, so the target acknowledges it once it is on disk.
  void write(Instant now, std::uint64_t tag, std::uint64_t at_byte, std::span<std::byte> data, bool durable);
  void read(Instant now, std::uint64_t tag, std::uint64_t at_byte, std::span<std::byte> into);

  [[nodiscard]] std::uint64_t capacity_bytes() const;
  [[nodiscard]] int block_bytes() const;  // reads and writes must be whole blocks

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hapair::iscsi
