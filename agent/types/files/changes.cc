#include "agent/types/files/changes.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <utility>

namespace hapair::files {

void Changes::fail(const std::string& why) {
  if (ok()) problem_ = why;
}

void Changes::check(int result, const std::string& what) {
  if (result != 0) fail(errno_text("cannot " + what));
}

void Changes::make_folder(const std::string& path) {
  std::error_code error;
  if (ok()) std::filesystem::create_directories(path, error);
  if (error) fail("cannot create " + path + ": " + error.message());
}

void Changes::write(const std::string& path, const std::string& content) {
  if (!ok()) return;
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!file.valid() || ::write(file.get(), content.data(), content.size()) < std::ssize(content))
    fail(errno_text("cannot write " + path));
}

void Changes::link(const std::string& target, const std::string& path) {
  if (ok()) check(::symlink(target.c_str(), path.c_str()), "create the link " + path);
}

void Changes::mount(const std::string& type, const std::string& point, unsigned long flags, const char* options) {
  if (ok()) check(::mount("hapair", point.c_str(), type.c_str(), flags, options), "mount " + type + " on " + point);
}

void Changes::bind(const std::string& source, const std::string& point, unsigned long flags) {
  if (ok())
    check(::mount(source.c_str(), point.c_str(), nullptr, MS_BIND | flags, nullptr), "bind " + source + " to " + point);
}

// A remount replaces the flags. These have the same values in both interfaces.
void Changes::restrict(const std::string& point, unsigned long flags) {
  struct statvfs now{};
  if (ok()) check(::statvfs(point.c_str(), &now), "read the flags of " + point);
  flags |= now.f_flag & (ST_RDONLY | ST_NOSUID | ST_NODEV | ST_NOEXEC);
  if (ok()) check(::mount(nullptr, point.c_str(), nullptr, MS_REMOUNT | MS_BIND | flags, nullptr), "remount " + point);
}

void Changes::run(std::vector<std::string> words) {
  if (ok()) check(Child(std::move(words)).wait());
}

void Changes::wait(Child& child) { check(child.wait()); }

std::string content_of(const std::string& path) {
  constexpr std::size_t kLargestBytes = std::size_t{256} << 20U;
  return read_file(path, kLargestBytes).value_or("");
}

bool is_same_file(const std::string& one, const std::string& other) {
  std::error_code ignored;
  return std::filesystem::equivalent(one, other, ignored);
}

bool is_mount_point(const std::string& path) {
  struct statx info{};
  return ::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, 0, &info) == 0 &&
         (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

bool eventually(const std::function<bool()>& condition) {
  constexpr int kTries = 1000;
  constexpr int kLongestPauseMs = 20;
  for (int tries = 1; tries <= kTries; ++tries) {
    if (condition()) return true;
    ::usleep(static_cast<useconds_t>(std::min(2 * tries, kLongestPauseMs)) * 1000);
  }
  return false;
}

}  // namespace hapair::files
