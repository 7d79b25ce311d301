#include "agent/types/nfs/live_exports.h"

#include <sys/mount.h>
#include <ctime>
#include "agent/base/os/folders.h"
#include "agent/types/nfs/export_table.h"

namespace hapair::files {
namespace {

constexpr const char* kAppliedExports = "/run/hapair/exports";
constexpr const char* kEmptyFolder = "/run/hapair/empty";

}  // namespace

std::string applied_exports() { return content_of(kAppliedExports); }

// The node's own exports are hidden each time, because an edit there removes the mount. exportfs offers each folder to
// the kernel, and complains if that refuses.
std::string apply_exports(const ServerPlaces& places, const std::string& wanted) {
  Changes changes;
  const std::string state = places.directory + "/" + places.state_name();
  if (wanted.contains("/" + places.state_name() + " ") && !is_mount_point(state))
    changes.mount("tmpfs", state, MS_RDONLY, "mode=555,size=4k");
  changes.make_folder(kEmptyFolder);
  changes.write(kAppliedExports, wanted.empty() ? "\n" : wanted);
  if (!path_exists("/etc/exports")) changes.write("/etc/exports", "");
  if (!is_same_file("/etc/exports", kAppliedExports)) changes.bind(kAppliedExports, "/etc/exports");
  if (path_exists("/etc/exports.d") && !is_same_file("/etc/exports.d", kEmptyFolder))
    changes.bind(kEmptyFolder, "/etc/exports.d");
  changes.run({"exportfs", "-r"});
  return changes.ok() ? live_export_difference(places) : changes.problem();
}

std::string live_export_difference(const ServerPlaces& places) {
  return export_difference(applied_exports(), content_of(places.memory + "/etab"),
                           content_of("/proc/net/rpc/nfsd.export/content"));
}

void flush_export_caches() {
  const std::string now = std::to_string(std::time(nullptr)) + "\n";
  for (const char* cache : {"auth.unix.ip", "auth.unix.gid", "nfsd.fh", "nfsd.export"})
    Changes().write(std::string("/proc/net/rpc/") + cache + "/flush", now);
}

}  // namespace hapair::files
