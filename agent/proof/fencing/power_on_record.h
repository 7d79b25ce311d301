// Keeps the names of the fence devices that are still to be switched on, one per line, in run_dir/power-on. The record
// survives a restart of hapaird but not a reboot: a node that boots alone leaves its partner off.
#pragma once

#include <string>
#include <vector>

namespace hapair::agent {

class PowerOnRecord {
 public:
  explicit PowerOnRecord(const std::string& run_dir);

  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
  void set(const std::vector<std::string>& names);

 private:
  std::string path_;
  std::vector<std::string> names_;
};

}  // namespace hapair::agent
