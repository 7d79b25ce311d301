#include "agent/types/reservation/storage_key.h"

#include "agent/types/reservation/held_record.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

std::expected<ccm::Key, std::string> storage_key(const std::string& key_file, const std::string& run_dir,
                                                 bool reserving) {
  const std::string copy = run_dir + "/reservations.key";
  const auto held = HeldRecord(run_dir).devices();
  const bool holds = held && !held->empty();
  if (holds) {
    if (const auto keys = ccm::load_keys(copy)) return keys->storage;
  }
  const auto keys = ccm::load_keys(key_file);
  if (!keys) return std::unexpected(keys.error());
  if (holds || reserving) {
    // If the copy cannot be written, key_file is read again the next time.
    (void)replace_file(copy, ccm::encode_key_file({keys->storage, keys->storage, {}}), Durability::until_reboot);
  }
  return keys->storage;
}

}  // namespace hapair::agent
