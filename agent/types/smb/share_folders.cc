#include "agent/types/smb/share_folders.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "ccm/base/fd.h"

namespace hapair::files {

// A new folder is like /tmp: each user of the share may create files, and remove their own.
std::expected<void, FolderProblem> provide_share_folder(const std::string& directory, const SmbShare& share,
                                                        const KnownFolders& known) {
  std::string folder;
  Fd above(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  for (const auto& part : std::filesystem::path(share.folder)) {
    folder += (folder.empty() ? "" : "/") + part.string();
    const std::string path = shown(fmt::format("{}/{}", directory, folder));
    // A new share must not restore another one's folder either.
    const bool has_existed =
        std::ranges::any_of(known, [&folder](const std::string& each) { return lies_in(each, folder); });
    if (!has_existed && ::mkdirat(above.get(), part.c_str(), folder == share.folder ? 01777 : 0755) != 0 &&
        errno != EEXIST)
      return std::unexpected(FolderProblem{errno_text("cannot create " + path)});
    Fd next(::openat(above.get(), part.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!next.valid() && errno == ENOENT) {
      return std::unexpected(FolderProblem{
          fmt::format("the share {} is not served, because {} is missing; restore or create that folder, or remove "
                      "the share",
                      share.name, path),
          true});
    }
    if (!next.valid())
      return std::unexpected(FolderProblem{path + " is not a folder; a share cannot use a file or a symbolic link"});
    above = std::move(next);
  }
  return {};
}

std::string folder_record(const std::string& directory, const std::vector<SmbShare>& shares,
                          const KnownFolders& known) {
  std::string text;
  for (const SmbShare& share : shares) {
    if (std::ranges::count(known, share.folder) > 0 || path_exists(directory + "/" + share.folder))
      text += share.folder + "\n";
  }
  return text;
}

}  // namespace hapair::files
