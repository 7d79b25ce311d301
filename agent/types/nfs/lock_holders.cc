#include "agent/types/nfs/lock_holders.h"

#include <fcntl.h>
#include <unistd.h>
#include "agent/base/os/folders.h"
#include "agent/types/files/settings.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

// The last word of each record is the name in the notice. lockd gives the node's, which clients do not know.
std::string with_server_name(const std::string& records, const std::string& name) {
  std::string renamed;
  for (const std::string& line : split_trimmed(records, "\n"))
    renamed.append(line, 0, line.rfind(' ') + 1).append(name).append("\n");
  return renamed;
}

void copy_records(const std::string& from, const std::string& to, const std::string& name, Changes& changes) {
  for (const std::string& host : names_in(from)) {
    if (const std::string records = content_of(from + host); !records.empty())
      changes.write(to + host, with_server_name(records, name));
  }
}

void remove_records(const std::string& folder) {
  for (const std::string& host : names_in(folder)) ::unlink((folder + host).c_str());
}

Fd opened_folder(const std::string& path) { return Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)); }

}  // namespace

bool queue_lock_notices(const std::string& statd, const std::string& name, Changes& changes) {
  const std::string pending = statd + "/pending/";
  const std::string unsent = statd + "/sm.bak/";
  const std::string holders = statd + "/sm/";
  const bool from_earlier_release = !path_exists(pending);
  changes.make_folder(pending);
  if (from_earlier_release) copy_records(unsent, pending, name, changes);
  copy_records(holders, pending, name, changes);
  const bool any = !names_in(pending).empty();
  if (any) changes.check(::syncfs(opened_folder(statd).get()), "flush " + statd);
  if (!changes.ok()) return any;
  remove_records(holders);
  remove_records(unsent);
  copy_records(pending, unsent, name, changes);
  return any;
}

void forget_pending_holders(const std::string& statd) {
  const std::string pending = statd + "/pending/";
  if (names_in(pending).empty() || !value_in("/proc/fs/lockd/nlm_end_grace").starts_with('Y')) return;
  remove_records(pending);
  ::fsync(opened_folder(pending).get());
}

}  // namespace hapair::files
