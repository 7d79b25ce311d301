#include "ccm/base/replace_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

namespace hapair {

std::expected<void, std::string> replace_file(const std::string& path, std::string_view content, Durability durability,
                                              unsigned mode) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::weakly_canonical(path, error);
  if (error) return std::unexpected(path + ": " + error.message());
  return replace_entry(target, content, durability, mode);
}

std::expected<void, std::string> replace_entry(const std::string& path, std::string_view content, Durability durability,
                                               unsigned mode) {
  return replace_entry_by(path, path, durability, mode, [content](const Fd& file) {
    errno = ENOSPC;  // a short write does not set errno
    return ::write(file.get(), content.data(), content.size()) == std::ssize(content);
  });
}

std::expected<void, std::string> replace_entry_by(const std::string& path, const std::string& prefix,
                                                  Durability durability, unsigned mode,
                                                  const std::function<bool(const Fd&)>& write) {
  const std::filesystem::path target = path;
  std::string temporary = prefix + ".XXXXXX~";
  const Fd file(::mkostemps(temporary.data(), 1, O_CLOEXEC));
  if (!file.valid()) return std::unexpected(errno_text("cannot write " + path));
  const bool durable = durability == Durability::on_disk;
  if (::fchmod(file.get(), mode) != 0 || !write(file) || (durable && ::fsync(file.get()) != 0) ||
      ::rename(temporary.c_str(), target.c_str()) != 0) {
    const std::string why = errno_text("cannot write " + path);
    ::unlink(temporary.c_str());
    return std::unexpected(why);
  }
  if (!durable) return {};
  const Fd folder(
      ::open(target.has_parent_path() ? target.parent_path().c_str() : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.valid() || ::fsync(folder.get()) != 0) return std::unexpected(errno_text("cannot flush " + path));
  return {};
}

}  // namespace hapair
