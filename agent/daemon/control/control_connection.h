// One client of the control socket: its buffers, permissions and subscription. Input, output and time are all bounded.
// The server interprets the requests.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "agent/base/os/event_source.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "proto/control.pb.h"
#include "proto/framing.h"

namespace hapair::agent {

// The peer's credentials, from the kernel (SO_PEERCRED, SO_PEERGROUPS).
struct ControlPeer {
  bool may_act = false;
  std::string name;          // "root (pid 4711)", for the event log
  bool alerts_only = false;  // it connected to the socket for Pacemaker's alerts
  bool is_root = false;
  std::string account{};  // the name without its IDs
};

class ControlConnection {
 public:
  enum class Disposition : std::uint8_t { open, closed, slow };
  // Handles one message. If it returns false, the reply is sent and the connection closed.
  using OnMessage = std::function<bool(ControlConnection&, const std::string&)>;
  using OnOversized = std::function<void(ControlConnection&, std::uint32_t)>;
  using OnEnd = std::function<void(int fd, Disposition)>;  // may destroy the connection

  ControlConnection(sd_event* loop, const Clock& clock, Fd fd, ControlPeer peer, OnMessage on_message,
                    OnOversized on_oversized, OnEnd on_end);
  ControlConnection(const ControlConnection&) = delete;
  ControlConnection& operator=(const ControlConnection&) = delete;

  void reply(const control::v1::Reply& reply);
  // Sends an event to a following client. A client that reads too slowly is disconnected later, from the loop.
  void follow_with(const control::v1::Reply& reply);

  [[nodiscard]] const ControlPeer& peer() const { return peer_; }
  std::string on_behalf;         // the user that the client claims to act for in the current request
  bool without_options = false;  // as in the current request
  std::optional<control::v1::RecordsRequest> followed;  // if set, matching events are sent as they occur

 private:
  static int on_io(sd_event_source* source, int fd, std::uint32_t events, void* context);
  static int on_deadline(sd_event_source* source, std::uint64_t when_us, void* context);
  Disposition read_all();
  Disposition write_all();
  void handle_messages();
  void arm(bool progress);

  sd_event* loop_;
  const Clock* clock_;
  Fd fd_;
  ControlPeer peer_;
  OnMessage on_message_;
  OnOversized on_oversized_;
  OnEnd on_end_;
  control::FrameReader input_{control::kMaxRequestBytes};
  std::string output_;
  bool closing_ = false;     // no more input is read
  bool overrun_ = false;     // a follower has fallen too far behind
  bool more_waits_ = false;  // complete requests wait for the next iteration
  bool peer_done_ = false;   // the peer will send nothing more
  EventSource io_;
  EventSource deadline_;
};

}  // namespace hapair::agent
