// A witness that hapair has set up. The path of its mailbox disk names the machine and the iSCSI target, so the
// configuration needs no other key. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "ccm/config/pair_config.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {

// For the node whose name sorts first, and for the other. A replaced server therefore needs no change on the witness.
inline constexpr std::array<const char*, 2> kWitnessInitiators{"iqn.2003-01.org.linux-iscsi.hapair:node1",
                                                               "iqn.2003-01.org.linux-iscsi.hapair:node2"};

struct WitnessDisk {
  std::string address;
  std::string id;  // 16 random hexadecimal digits; a new disk never gets the name of an old one

  [[nodiscard]] std::string target() const;
  [[nodiscard]] std::string portal() const;
  [[nodiscard]] std::string device() const;
};

// Empty for any other disk, including a witness that was set up by hand.
std::optional<WitnessDisk> witness_disk_at(const std::string& device);
std::vector<WitnessDisk> witness_disks_of(const ccm::PairConfig& pair);

// For mutual CHAP.
struct WitnessSecrets {
  std::string initiator;
  std::string target;
};
// Both take the pair's storage key, which outlasts a key rotation, and is in its backup.
WitnessSecrets witness_secrets(const ccm::Key& storage_key, const WitnessDisk& disk);
// Tells this pair's disks on a witness from those of other pairs, which may have the same names.
std::string witness_owner(const ccm::Key& storage_key);

}  // namespace hapair::cli
