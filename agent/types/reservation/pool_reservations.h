// The actions of hapair-reserve. It chooses the disks for each: from a fixed list, from a pool's storage, or from the
// record of what this node holds.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/storage/pool_disks.h"
#include "agent/types/reservation/held_record.h"
#include "agent/types/reservation/orders.h"
#include "agent/types/reservation/preemption_test.h"

namespace hapair::agent {

class PoolReservations {
 public:
  using Names = std::vector<std::string>;
  struct Hardware {
    std::function<std::unique_ptr<ReservableDisk>(const std::string& name)> open;
    std::function<PoolDisks(const Names& storage)> find;
    std::function<bool()> pause;  // between two searches of a start; false once it has waited long enough
    Duration since_new_disk = Duration::max();
  };
  // An action on one resource has either `listed` or one entry in `followed`.
  struct Subject {
    Names listed{};
    std::map<std::string, Names> followed{};  // ResourceConfig::storage, by the resource's title
  };

  PoolReservations(Hardware hardware, Subject subject, const std::string& run_dir, const Keyring& keys,
                   const ReserveRules& rules);

  ReserveAnswer start(const std::string& title);
  ReserveAnswer stop(const std::string& title);
  // With rules.register_paths, also updates the reservations when disks join or leave the pool's storage.
  ReserveAnswer monitor(const std::string& title);
  ReserveAnswer check();
  ReserveAnswer fence();
  ReserveAnswer fence_status();
  // See life_signs.h.
  ReserveAnswer pulse();
  ReserveAnswer listen();
  // See preemption_test.h. The owner's part runs as long as `pause` returns true.
  ReserveAnswer test_writes(const std::function<Pause()>& new_pause);
  ReserveAnswer test_preempt(const std::string& title, const Pause& pause);

 private:
  struct Sides {
    Names held{};
    Names others{};
    std::string gap{};  // why `others` may be incomplete
  };

  [[nodiscard]] Disks open(const Names& names) const;
  [[nodiscard]] ReserveRules rules_for(const Names& names) const;
  [[nodiscard]] Names own_disks(const std::string& title) const;
  [[nodiscard]] PoolDisks await_disks(PoolDisks found) const;
  ReserveAnswer record_and_take(const std::string& title, const Names& names, bool preempt);
  std::string follow_changes(const std::string& title, Names held);
  // Splits the disks into this node's and the partner's. Reuses a complete search that is younger than `max_age`.
  std::expected<Sides, std::string> sides(Duration max_age);
  [[nodiscard]] Names disks_to_take(const Sides& sides) const;
  ReserveAnswer read_partner_signs(Duration max_age);

  Hardware hardware_;
  Subject subject_;
  HeldRecord held_;
  HeldRecord taking_;  // the disks of starts that may preempt, and have not ended
  HeldRecord kept_;    // the disks of stopped resources that are still reserved, as a fence
  HeldRecord seen_;    // the disks that the last search found for each of the partner's pools
  const Keyring& keys_;
  ReserveRules rules_;
};

}  // namespace hapair::agent
