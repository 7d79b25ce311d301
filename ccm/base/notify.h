// The sd_notify(3) protocol: one datagram to $NOTIFY_SOCKET. It is implemented here because libsystemd would more than
// double the size of ccmd, which is locked in memory and runs in an initramfs.
#pragma once

#include <optional>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::ccm {

class ServiceNotifier {
 public:
  // Uses $NOTIFY_SOCKET and $WATCHDOG_USEC. Sends nothing if there is no socket.
  static ServiceNotifier from_environment();
  // `socket` may be empty, and `watchdog_us` zero.
  static ServiceNotifier at(const std::string& socket, long long watchdog_us);

  void ready(const std::string& status) const { send("READY=1\nSTATUS=" + status); }
  // Makes `pid` the service's main process.
  void adopted(int pid) const {
    send("MAINPID=" + std::to_string(pid) + "\nREADY=1\nSTATUS=adopted from the initramfs");
  }
  void watchdog() const { send("WATCHDOG=1"); }
  void stopping() const { send("STOPPING=1"); }
  // How often to call watchdog(): half of systemd's timeout. Empty if there is no watchdog.
  [[nodiscard]] std::optional<Duration> watchdog_interval() const { return watchdog_interval_; }

 private:
  void send(const std::string& state) const;

  Fd socket_;
  std::string path_;
  std::optional<Duration> watchdog_interval_;
};

}  // namespace hapair::ccm
