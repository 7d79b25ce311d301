// A block device as sysfs shows it. Nothing here opens the device, so nothing waits for a disk.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::agent {

class BlockDevice {
 public:
  // Parses the "MAJOR:MINOR" at the start of `text`.
  static dev_t number_in(std::string_view text);
  static std::optional<BlockDevice> with_number(dev_t number);
  // Follows links. Nothing if the path is not a block device.
  static std::optional<BlockDevice> at(const std::string& path);
  // Nothing if that device is gone, even if another one has its number now.
  static std::optional<BlockDevice> with_id(std::string_view id);
  // All block devices, including partitions.
  static std::vector<BlockDevice> all();

  // "8:16:5": the device number, and the disk's sequence number, which the kernel does not reuse.
  [[nodiscard]] std::string id() const;
  [[nodiscard]] dev_t number() const;
  [[nodiscard]] std::string kernel_name() const;
  // As the mount table shows it: "/dev/sdb" or "/dev/mapper/NAME".
  [[nodiscard]] std::string display_name() const;
  // Without trailing white space; empty if there is no such attribute.
  [[nodiscard]] std::string attribute(std::string_view name) const;
  // The disk that contains this partition; nothing if this is not a partition.
  [[nodiscard]] std::optional<BlockDevice> whole_disk() const;
  // holders() are the device mapper and md devices built directly on this device. members() are the devices under it.
  [[nodiscard]] std::vector<BlockDevice> holders() const;
  [[nodiscard]] std::vector<BlockDevice> members() const;
  // "GROUP/VOLUME" for a logical volume; otherwise empty.
  [[nodiscard]] std::string volume_name() const;
  bool operator==(const BlockDevice&) const = default;

 private:
  explicit BlockDevice(std::string folder) : folder_(std::move(folder)) {}
  static std::vector<BlockDevice> listed_in(const std::string& folder);

  std::string folder_;  // below /sys/devices
};

// "GROUP/VOLUME" for device mapper's "GROUP-VOLUME", in which each dash of a name is doubled.
std::string volume_of_map(std::string_view map);

}  // namespace hapair::agent
