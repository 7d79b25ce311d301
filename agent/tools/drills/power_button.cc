#include "agent/tools/drills/power_button.h"

#include <fcntl.h>
#include <systemd/sd-bus.h>

#include "ccm/base/fd.h"

namespace hapair::drills {
namespace {

class PowerButtonBlocker final : public FaultInjector {
 public:
  // If this fails, the report still shows a clean shutdown.
  Done inject() override {
    sd_bus* bus = nullptr;
    sd_bus_message* reply = nullptr;
    int lock = -1;
    if (::sd_bus_open_system(&bus) >= 0 && ::sd_bus_set_method_call_timeout(bus, kLogindTimeoutUs) >= 0 &&
        ::sd_bus_call_method(bus, "org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager",
                             "Inhibit", nullptr, &reply, "ssss", "handle-power-key", "hapair", "power-off drill",
                             "block") >= 0 &&
        ::sd_bus_message_read(reply, "h", &lock) >= 0)
      lock_ = Fd(::fcntl(lock, F_DUPFD_CLOEXEC, 0));
    ::sd_bus_message_unref(reply);
    ::sd_bus_flush_close_unref(bus);
    return {};
  }
  Done undo() override {
    lock_.reset();
    return {};
  }

 private:
  static constexpr std::uint64_t kLogindTimeoutUs = 5'000'000;
  Fd lock_;
};

}  // namespace

std::unique_ptr<FaultInjector> power_button_blocker() { return std::make_unique<PowerButtonBlocker>(); }

}  // namespace hapair::drills
