#include "agent/types/lvm/lvm_settings.h"

#include <unistd.h>
#include <fstream>
#include "agent/base/os/run_to_end.h"

namespace hapair::agent {
namespace {

constexpr const char* kLvmMainSettings = "/etc/lvm/lvm.conf";

// Saves starting LVM for a setting that appears only in comments.
bool mentions(const char* file, const std::string& setting) {
  const std::string name = setting.substr(setting.find('/') + 1);
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    if (line.find(name) < line.find('#')) return true;
  }
  return false;
}

std::optional<std::string> list_in(const std::string& folder, const std::string& setting) {
  const ProcessResult shown = run_attached(
      {"env", "LVM_SYSTEM_DIR=" + folder, program_named("lvm"), "lvmconfig", setting}, std::chrono::seconds(20));
  if (!shown.succeeded()) return std::nullopt;
  const std::size_t first = shown.out.find('"');
  return first == std::string::npos ? "" : shown.out.substr(first, shown.out.rfind('"') + 1 - first);
}

}  // namespace

std::optional<std::string> lvm_list(const std::string& setting) {
  if (!mentions(kLvmMainSettings, setting) && !mentions(kLvmLocalSettings, setting)) return std::nullopt;
  return list_in("/etc/lvm", setting);
}

std::string main_filter() {
  const std::string setting = "devices/global_filter";
  std::string folder = "/run/hapair-lvm-XXXXXX";
  if (!mentions(kLvmMainSettings, setting) || ::mkdtemp(folder.data()) == nullptr) return {};
  const std::string link = folder + "/lvm.conf";
  std::string entries = ::symlink(kLvmMainSettings, link.c_str()) == 0 ? list_in(folder, setting).value_or("") : "";
  ::unlink(link.c_str());
  ::rmdir(folder.c_str());
  return entries;
}

bool hides_main_filter() {
  std::ifstream lines(kLvmLocalSettings);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with(kLvmFilterMark)) return !line.contains(main_filter());
  }
  return false;
}

}  // namespace hapair::agent
