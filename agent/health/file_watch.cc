#include "agent/health/file_watch.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include "agent/config/reload_rules.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::agent {
namespace {

std::string signature_of(const std::string& file) {
  struct stat st{};
  if (::stat(file.c_str(), &st) != 0) return "missing;";
  return fmt::format("{} {} {} {};", st.st_ino, st.st_size, st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
}

}  // namespace

void FileWatch::look(const AgentConfig& active) {
  const std::string& file = active.source.file();
  std::string signature = signature_of(file) + signature_of(active.pair.key_file) + signature_of(file + "~");
  for (const std::string& path : password_files(active)) signature += signature_of(path);
  if (signature == signature_ && compared_with_ == active.document) return;
  signature_ = signature;
  compared_with_ = active.document;
  const auto written = load_agent_config(active.source.file(), active.places);
  exposures_ = exposures_of(written ? *written : active);
  const auto keys = ccm::load_keys(active.pair.key_file);
  key_replaced_ = written && keys && ccm::fingerprint_of(keys->storage) != key_fingerprint_;
  problem_ = !written        ? written.error().lines().front()
             : !keys         ? keys.error()
             : key_replaced_ ? active.pair.key_file
                             : "";
  faults_ = problem_.empty() ? 0 : NodeFaults::kFileInvalid;
  if (keys && keys->other) faults_ |= NodeFaults::kKeyRotation;
  if (!written) return;
  const ConfigChange change = change_between(active, *written);
  needs_restart_ = !change.by_restart.empty() && !change.forbidden;
  if (!change.at_once.empty() || !change.by_restart.empty()) faults_ |= NodeFaults::kFileNotLoaded;
}

}  // namespace hapair::agent
