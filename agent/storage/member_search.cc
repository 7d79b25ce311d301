#include "agent/storage/member_search.h"

#include <algorithm>
#include <array>

#include "agent/base/os/run_to_end.h"
#include "agent/storage/disk_layers.h"

namespace hapair::agent {
namespace {

constexpr int kBlkidFoundNothing = 2;

bool is_other_disk(const BlockDevice& disk) {
  return std::ranges::any_of(std::array{"nvme", "vd", "xvd", "pmem", "loop"},
                             [&disk](const char* prefix) { return disk.kernel_name().starts_with(prefix); }) &&
         disk.attribute("size") != "0";
}

}  // namespace

void Members::add(const std::string& path) {
  if (auto device = BlockDevice::at(path)) devices.push_back(std::move(*device));
}

std::expected<std::string, std::string> MemberSearch::ask(const std::vector<std::string>& words) const {
  const std::string& program = words.front();
  ProcessResult ran = run_attached(words, wait_limit);
  if (ran.end == ProcessResult::End::timed_out)
    return std::unexpected(program + " waits for a disk that does not answer");
  const bool found_nothing =
      program == "blkid" && ran.end == ProcessResult::End::exited && ran.code == kBlkidFoundNothing;
  if (ran.succeeded() || found_nothing) return std::move(ran.out);
  return std::unexpected(program + " failed or is not installed");
}

std::expected<std::vector<Signature>, std::string> MemberSearch::scan() const {
  std::vector<std::string> words{"blkid", "--cache-file", "/dev/null", "--output", "export"};
  const std::size_t options = words.size();
  for (const BlockDevice& device : BlockDevice::all()) {
    const BlockDevice disk = partitioned_disk(device).value_or(device);
    if ((is_scsi_disk(disk) || (scope == DiskScope::all && is_other_disk(disk))) && !multipath_map_of(disk))
      words.push_back(device.display_name());
  }
  if (words.size() == options) return {};
  const auto output = ask(words);
  if (!output) return std::unexpected(output.error());
  return signatures_in(*output);
}

}  // namespace hapair::agent
