#include "agent/types/block/configfs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <thread>
#include "agent/base/os/folders.h"
#include "ccm/base/fd.h"

namespace hapair::block {
namespace {

std::vector<std::string> entries_in(const std::string& path, bool links) {
  std::vector<std::string> names;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(path, ignored)) {
    if (entry.is_symlink(ignored) ? links : !links && entry.is_directory(ignored))
      names.push_back(entry.path().filename());
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace

std::vector<std::string> folders_in(const std::string& path) { return entries_in(path, false); }
std::vector<std::string> links_in(const std::string& path) { return entries_in(path, true); }

void Configfs::fail(const std::string& why) {
  if (ok()) error_ = why;
}

void Configfs::make(const std::string& folder) {
  if (ok() && ::mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST) fail(errno_text("cannot create " + folder));
}

void Configfs::link(const std::string& target, const std::string& path) {
  if (ok() && ::symlink(target.c_str(), path.c_str()) != 0 && errno != EEXIST) fail(errno_text("cannot link " + path));
}

void Configfs::set(const std::string& path, const std::string& value) {
  if (ok() && value_in(path) != value) write(path, value);
}

void Configfs::write(const std::string& path, const std::string& value) {
  if (!ok()) return;
  const Fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file.valid() || ::write(file.get(), value.data(), value.size()) < 0) fail(errno_text("cannot write " + path));
}

void Configfs::remove(const std::string& path) {
  if (!ok() || ::unlink(path.c_str()) == 0 || errno == ENOENT) return;
  if (errno == EISDIR) {
    for (const std::string& name : links_in(path)) ::unlink(std::string(path).append("/").append(name).c_str());
    if (::rmdir(path.c_str()) == 0) return;
  }
  fail(errno_text("cannot remove " + path));
}

void Configfs::in_parallel(const std::vector<std::string>& items,
                           const std::function<void(Configfs&, const std::string&)>& work) {
  constexpr std::size_t kMostThreads = 64;
  if (!ok() || items.empty()) return;
  std::vector<Configfs> parts(std::min(items.size(), kMostThreads));
  std::atomic<std::size_t> next = 0;
  const auto run = [&](Configfs& part) {
    for (std::size_t i = next++; i < items.size(); i = next++) work(part, items[i]);
  };
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 1; i < parts.size(); ++i) threads.emplace_back(run, std::ref(parts[i]));
    run(parts.front());
  }
  for (const Configfs& part : parts) {
    if (!part.ok()) fail(part.error_);
  }
}

}  // namespace hapair::block
