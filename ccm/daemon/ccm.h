// The event loop of ccmd. It connects the rails, status pages, clients and port session, and makes all decisions. The
// only other thread moves the ports' data. After open(), it allocates only when a client connects, disconnects or
// requests ports.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/boot/phase_record.h"
#include "ccm/config/pair_config.h"
#include "ccm/daemon/poison_keeper.h"
#include "ccm/daemon/watchdog_keeper.h"
#include "ccm/fabric/fabric.h"
#include "ccm/link/beat_cost.h"
#include "ccm/link/beat_grid.h"
#include "ccm/link/network.h"
#include "ccm/link/rail.h"
#include "ccm/server/client_registry.h"
#include "ccm/server/port_broker.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

struct CcmIdentity {
  PairConfig config;
  LinkKeys keys{Key()};
  Incarnation incarnation;
  BootId boot_id;
  std::uint8_t trouble = 0;  // faults found at startup: kTroubleNoKey, kTroubleCcmConfig
};

class Ccm final : public PhaseSetter {
 public:
  // `fabrics` must be open and `ports` running. `fabrics` and `networks` are in configuration order. All references
  // must outlive this.
  Ccm(const CcmIdentity& identity, std::span<Fabric* const> fabrics, std::vector<Network> networks, PortCarrier& ports,
      WatchdogKeeper& watchdog, const SysrqTrigger& sysrq, Random& random, PhaseRecord phase, const Clock& clock);

  // Starts listening for clients. Call before the first turn(). Not real-time.
  std::expected<void, std::string> open(int epoll);
  ClientRegistry& clients() { return clients_; }

  // Call before turn() for each ready descriptor. A rail's descriptor signals a read by the partner.
  void woken_by(int fd, Instant now);
  // Does all that is due at `now`. Returns when to call it again.
  Instant turn(Instant now);
  // Reads each client's final watchdog deadline, and releases the watchdog.
  void end_watchdog();
  // Withdraws the status pages, so that the partner sees no ccmd here.
  void withdraw();

  ClientRefusal set_phase(BootPhase phase) override;
  [[nodiscard]] BootPhase phase() const { return phase_.phase(); }

 private:
  ClientRefusal reload_keys();
  void publish(Instant now);
  void publish_self();
  void measure_beat(Instant now);
  [[nodiscard]] BeatNews news();

  PairConfig config_;
  std::uint8_t trouble_;
  const Clock* clock_;
  PhaseRecord phase_;
  PortBroker ports_;
  WatchdogKeeper* watchdog_;
  PoisonKeeper poison_;
  ClientRegistry clients_;
  std::vector<Rail> rails_;
  std::vector<Network> networks_;
  CcmSelfLayout self_{};
  std::uint64_t beat_ = 0;
  BeatGrid grid_;
  BeatCost cost_;
  bool partner_polls_ = false;
};

}  // namespace hapair::ccm
