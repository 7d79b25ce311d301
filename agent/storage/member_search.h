// What the storage layers share when they search for their disks. Nothing is written to a disk.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/storage/block_device.h"
#include "agent/storage/tool_output.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct Members {
  std::vector<BlockDevice> devices{};
  std::string gap{};         // why the list may lack a disk that the partner can write to; empty if it is complete
  bool only_absent = false;  // the gap is that a disk was not found, and not that the search failed

  // These are complete only with DiskScope::all.
  bool needs_all = false;  // it cannot start with the gap, or if one of the devices fails
  std::size_t parts = 0;   // how many of the groups of disks that a start needs were found; zero if unknown
  std::string identity{};  // differs for another one of the same name

  // Ignores a path that is not a block device.
  void add(const std::string& path);
};

enum class DiskScope : std::uint8_t { scsi, all };

struct MemberSearch {
  std::string name;
  std::string detail{};   // as in Need
  Duration wait_limit{};  // for each program
  DiskScope scope = DiskScope::scsi;
  std::string served_identity{};  // Members::identity on the partner, if that serves it now

  // The program's output.
  [[nodiscard]] std::expected<std::string, std::string> ask(const std::vector<std::string>& words) const;
  // The same for a program that reads every disk. It is not started while several earlier calls are stuck, because
  // they cannot be killed, and would fill the memory.
  [[nodiscard]] std::expected<std::string, std::string> ask_all_disks(const std::vector<std::string>& words) const;
  // Scans only disks and their partitions, so that a client's data on an exported volume is not taken for a member.
  [[nodiscard]] std::expected<std::vector<Signature>, std::string> scan() const;
};

}  // namespace hapair::agent
