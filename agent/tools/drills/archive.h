// Stores this node's drills in state_dir/drills/NUMBER/ as report.json, junit.xml and report.html. Nothing deletes
// them. The group hapair may read them, for the dashboard.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/folders.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

inline constexpr int kReportFormat = 1;

class Archive {
 public:
  explicit Archive(const std::string& state_dir) : folder_(state_dir + "/drills") {}

  // Returns the drill's folder.
  [[nodiscard]] std::expected<std::string, std::string> keep(const cli::Json& drill) const;
  // Oldest first; each name begins with the time.
  [[nodiscard]] std::vector<std::string> names() const { return names_in(folder_); }
  // Empty if the drill does not exist or its report is unreadable.
  [[nodiscard]] std::optional<cli::Json> read(const std::string& name) const;
  [[nodiscard]] std::optional<std::string> page(const std::string& name) const;
  // Whether a newer release wrote the report, in a format that this one does not read.
  [[nodiscard]] bool is_newer(const std::string& name) const;
  // Oldest first. Unreadable reports are omitted.
  [[nodiscard]] std::vector<cli::Json> all() const;
  [[nodiscard]] const std::string& folder() const { return folder_; }

 private:
  void share() const;

  std::string folder_;
};

}  // namespace hapair::drills
