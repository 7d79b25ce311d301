// Keeps a BootMemory in run_dir/proof, for the next hapaird of this boot.
#pragma once

#include <expected>
#include <string>

#include "agent/core/model/boot_memory.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

class BootRecord {
 public:
  BootRecord(const std::string& run_dir, const BootId& boot)
      : path_(run_dir + "/proof"), split_path_(run_dir + "/split"), boot_(boot) {}

  // Also reads run_dir/split, in which 0.4.0 keeps its turns to fence.
  [[nodiscard]] std::expected<BootMemory, std::string> load() const;
  // A failure removes the file, so that no outdated proof is left behind.
  [[nodiscard]] std::expected<void, std::string> save(const BootMemory& memory) const;

 private:
  [[nodiscard]] std::expected<BootMemory, std::string> load_split() const;

  std::string path_;
  std::string split_path_;
  BootId boot_;
};

}  // namespace hapair::agent
