// The SCSI-3 persistent reservation keys of this pair, and who owns a key that is found on a disk.
//
//   bits 63..24   the node: derived from the pair's key and the names of pair and node; bit 24 is 1, so no key is 0
//   bits 23..0    the boot: derived from the pair's key, the node and its boot ID
//
// A node keeps its key when hapair restarts. After a reboot it has a new one, and still recognizes the old one. Other
// hosts' keys differ in the upper 40 bits, which cannot be computed without the pair's key.
#pragma once

#include <cstdint>
#include <string>

#include "ccm/base/ids.h"
#include "ccm/wire/mac.h"

namespace hapair::agent {

using ReservationKey = Number<struct ReservationKeyTag>;
// As sg_persist takes and shows it: "0x9c1d5".
std::string text_of(ReservationKey key);

enum class KeyOwner : std::uint8_t {
  own,          // this node, in this boot
  own_earlier,  // this node, in an earlier boot
  partner,      // the partner, in any boot
  foreign,      // neither node of this pair
};

struct PairNames {
  PairName pair;
  NodeName node;  // this node
  NodeName partner;
};

class Keyring {
 public:
  Keyring(const ccm::Key& pair_key, const PairNames& names, const BootId& boot_id);

  [[nodiscard]] ReservationKey own() const { return own_; }
  // For paths that must not be hit by a preemption of own(). It looks like the key of an earlier boot.
  [[nodiscard]] ReservationKey spare() const { return ReservationKey(own_.value() ^ 1U); }
  // For preemption_test.h. They too look like keys of an earlier boot.
  [[nodiscard]] ReservationKey trial() const;
  [[nodiscard]] ReservationKey partner_trial() const;
  [[nodiscard]] KeyOwner owner_of(ReservationKey key) const;
  // Describes the key and its owner for messages: "beta's key 0x...".
  [[nodiscard]] std::string title_of(ReservationKey key) const;
  [[nodiscard]] const PairNames& names() const { return names_; }

 private:
  PairNames names_;
  ReservationKey own_;
  std::uint64_t partner_node_ = 0;  // bits 63..24 of the partner's keys
};

}  // namespace hapair::agent
