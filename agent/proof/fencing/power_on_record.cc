#include "agent/proof/fencing/power_on_record.h"

#include <unistd.h>

#include <fstream>

#include "ccm/base/replace_file.h"

namespace hapair::agent {

PowerOnRecord::PowerOnRecord(const std::string& run_dir) : path_(run_dir + "/power-on") {
  std::ifstream file(path_);
  for (std::string name; std::getline(file, name);) names_.push_back(name);
}

// If the write fails, remove the outdated file, so that a later hapaird does not undo an operator's power-off.
void PowerOnRecord::set(const std::vector<std::string>& names) {
  if (names == names_) return;
  names_ = names;
  std::string text;
  for (const std::string& name : names) text += name + "\n";
  if (names.empty() || !replace_file(path_, text, Durability::until_reboot)) ::unlink(path_.c_str());
}

}  // namespace hapair::agent
