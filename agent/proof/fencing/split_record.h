// Keeps the terms of the current split in run_dir/split, for the next hapaird of this boot.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "agent/core/model/fence_timing.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

class SplitRecord {
 public:
  SplitRecord(const std::string& run_dir, const BootId& boot) : path_(run_dir + "/split"), boot_(boot) {}

  [[nodiscard]] std::expected<std::optional<SplitTerms>, std::string> load() const;
  // Empty terms remove the file. So does a failure, which leaves no outdated terms behind.
  [[nodiscard]] std::expected<void, std::string> save(const std::optional<SplitTerms>& terms) const;

 private:
  std::string path_;
  BootId boot_;
};

}  // namespace hapair::agent
