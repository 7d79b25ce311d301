#include "agent/daemon/resources/interrupted_starts.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <tuple>

#include "agent/base/os/text.h"

namespace hapair::agent {

// The count is the target of a link, which needs no room on a full tmpfs.
std::optional<ActionResult> InterruptedStarts::begin(const std::string& name) const {
  constexpr int kMostInterruptions = 3;
  const std::string path = folder_ + "/" + name;
  std::error_code missing;
  const int count = parse_number<int>(std::filesystem::read_symlink(path, missing).string()).value_or(0);
  if (count >= kMostInterruptions) {
    return ActionResult{.outcome = ActionOutcome::failed,
                        .code = 1,
                        .reason = "hapaird has ended during each of its last " + std::to_string(count) +
                                  " starts; see journalctl -u hapaird",
                        .took = {}};
  }
  ::mkdir(folder_.c_str(), 0700);
  end(name);
  std::ignore = ::symlink(std::to_string(count + 1).c_str(), path.c_str());
  return std::nullopt;
}

void InterruptedStarts::end(const std::string& name) const { ::unlink((folder_ + "/" + name).c_str()); }

}  // namespace hapair::agent
