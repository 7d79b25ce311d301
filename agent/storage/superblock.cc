#include "agent/storage/superblock.h"

#include <blkid.h>
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <memory>

#include "ccm/base/fd.h"

namespace hapair::agent {

Superblock read_superblock(const std::string& device) {
  constexpr off_t kFirstBytes = off_t{1} << 20U;
  const Fd disk(::open(device.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  ::posix_fadvise(disk.get(), 0, kFirstBytes, POSIX_FADV_DONTNEED);  // the partner may have written there
  const std::unique_ptr<blkid_struct_probe, decltype(&::blkid_free_probe)> probe(::blkid_new_probe(),
                                                                                 ::blkid_free_probe);
  if (!disk.valid() || !probe || ::blkid_probe_set_device(probe.get(), disk.get(), 0, 0) != 0) return {};
  ::blkid_probe_filter_superblocks_usage(probe.get(), BLKID_FLTR_ONLYIN, BLKID_USAGE_FILESYSTEM);
  if (::blkid_do_probe(probe.get()) != 0) return {};
  const auto field = [&probe](const char* name) {
    const char* value = "";
    ::blkid_probe_lookup_value(probe.get(), name, &value, nullptr);
    return std::string(value);
  };
  return {field("TYPE"), field("UUID"), field("UUID_SUB")};
}

std::string device_behind_tag(const std::string& path) {
  const char* tag = path.starts_with("/dev/disk/by-uuid/")    ? "UUID"
                    : path.starts_with("/dev/disk/by-label/") ? "LABEL"
                                                              : nullptr;
  if (tag == nullptr || ::access(path.c_str(), F_OK) == 0) return path;
  const std::unique_ptr<char, decltype(&::free)> device(
      ::blkid_evaluate_tag(tag, path.substr(path.rfind('/') + 1).c_str(), nullptr), ::free);
  return device ? device.get() : path;
}

}  // namespace hapair::agent
