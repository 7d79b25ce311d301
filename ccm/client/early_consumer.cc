#include "ccm/client/early_consumer.h"

#include <cerrno>
#include <cstdlib>
#include <optional>

#include "ccm/base/real_root.h"

namespace hapair::ccm {
namespace {

std::optional<RealRoot> begin_early() {
  if (std::getenv("HAPAIR_EARLY_BOOT") == nullptr) return std::nullopt;
  mark_as_storage_daemon(&program_invocation_name);
  return RealRoot();
}

}  // namespace

bool follow_root() {
  static std::optional<RealRoot> root = begin_early();
  if (!root || !root->differs() || !root->follow()) return false;
  root.reset();
  return true;
}

}  // namespace hapair::ccm
