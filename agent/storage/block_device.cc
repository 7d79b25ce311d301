#include "agent/storage/block_device.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "agent/base/os/folders.h"

namespace hapair::agent {
namespace {

// Each entry of these sysfs folders is one relative link.
std::string link_target(const std::filesystem::path& link) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::read_symlink(link, error);
  return error ? "" : (link.parent_path() / target).lexically_normal().string();
}

}  // namespace

dev_t BlockDevice::number_in(std::string_view text) {
  std::istringstream fields{std::string(text)};
  unsigned major_number = 0;
  unsigned minor_number = 0;
  char colon = 0;
  fields >> major_number >> colon >> minor_number;
  return makedev(major_number, minor_number);
}

std::optional<BlockDevice> BlockDevice::with_number(dev_t number) {
  std::string folder = link_target(fmt::format("/sys/dev/block/{}:{}", major(number), minor(number)));
  if (folder.empty()) return std::nullopt;
  return BlockDevice(std::move(folder));
}

std::optional<BlockDevice> BlockDevice::at(const std::string& path) {
  struct stat st{};
  if (::stat(path.c_str(), &st) != 0 || !S_ISBLK(st.st_mode)) return std::nullopt;
  return with_number(st.st_rdev);
}

std::optional<BlockDevice> BlockDevice::with_id(std::string_view id) {
  const std::optional<BlockDevice> device = with_number(number_in(id));
  return device && device->id() == id ? device : std::nullopt;
}

std::vector<BlockDevice> BlockDevice::listed_in(const std::string& folder) {
  std::vector<BlockDevice> devices;
  for (const std::string& name : names_in(folder)) {
    if (std::string target = link_target(std::filesystem::path(folder) / name); !target.empty())
      devices.push_back(BlockDevice(std::move(target)));
  }
  std::ranges::sort(devices, {}, &BlockDevice::folder_);
  return devices;
}

std::vector<BlockDevice> BlockDevice::all() { return listed_in("/sys/dev/block"); }
std::vector<BlockDevice> BlockDevice::holders() const { return listed_in(folder_ + "/holders"); }
std::vector<BlockDevice> BlockDevice::members() const { return listed_in(folder_ + "/slaves"); }

std::string BlockDevice::id() const {
  return attribute("dev") + ":" + whole_disk().value_or(*this).attribute("diskseq");
}

dev_t BlockDevice::number() const { return number_in(attribute("dev")); }

std::string BlockDevice::kernel_name() const {
  std::string name = folder_.substr(folder_.rfind('/') + 1);
  std::ranges::replace(name, '!', '/');
  return name;
}

std::string BlockDevice::display_name() const {
  const std::string map = attribute("dm/name");
  return map.empty() ? "/dev/" + kernel_name() : "/dev/mapper/" + map;
}

std::string BlockDevice::attribute(std::string_view name) const { return value_in(folder_ + "/" + std::string(name)); }

std::optional<BlockDevice> BlockDevice::whole_disk() const {
  if (attribute("partition").empty()) return std::nullopt;
  return BlockDevice(folder_.substr(0, folder_.rfind('/')));
}

std::string BlockDevice::volume_name() const {
  return attribute("dm/uuid").starts_with("LVM-") ? volume_of_map(attribute("dm/name")) : "";
}

std::string volume_of_map(std::string_view map) {
  std::string name;
  for (std::size_t i = 0; i < map.size(); ++i) {
    const bool doubled = map.substr(i).starts_with("--");
    name += map[i] == '-' && !doubled ? '/' : map[i];
    if (doubled) ++i;
  }
  return name;
}

}  // namespace hapair::agent
