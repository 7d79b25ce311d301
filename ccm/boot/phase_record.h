// Stores the boot phase in run_dir, so that a restarted ccmd never publishes an earlier phase within the same boot.
#pragma once

#include <expected>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

class PhaseRecord {
 public:
  // Reads `file` if it belongs to `boot_id`. Otherwise the node is in phase `first` since `now`.
  PhaseRecord(std::string file, const BootId& boot_id, BootPhase first, Instant now);

  [[nodiscard]] BootPhase phase() const { return phase_; }
  [[nodiscard]] Instant since() const { return since_; }

  // False if `next` is an earlier phase. Failover and giveback may move freely between awaiting-giveback,
  // storage-starting, storage-active and storage-stopping.
  [[nodiscard]] bool allows(BootPhase next) const;
  // The phase changes even if the file cannot be written.
  std::expected<void, std::string> set(BootPhase next, Instant now);

 private:
  std::expected<void, std::string> write() const;

  std::string file_;
  // Kept open, so that an early ccmd can still write there after the switch of roots.
  Fd folder_;
  std::string name_;
  BootId boot_id_;
  BootPhase phase_ = BootPhase::unknown;
  Instant since_;
};

}  // namespace hapair::ccm
