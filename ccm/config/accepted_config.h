// A copy in run_dir of the configuration that a daemon last accepted since the boot. A daemon that restarts while pools
// may be running uses the copy if the configuration file is invalid, because the partner would fence a node without its
// daemons.
#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace hapair::ccm {

// The run_dir that a configuration file names, even if the file has a syntax error.
std::string run_dir_named_in(const std::string& config_file);

class AcceptedConfig {
 public:
  AcceptedConfig(std::string_view program, const std::string& config_file, const std::string& run_dir);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool exists() const;
  [[nodiscard]] std::expected<void, std::string> save(const nlohmann::json& document) const;
  void remove() const;

 private:
  std::string path_;
};

}  // namespace hapair::ccm
