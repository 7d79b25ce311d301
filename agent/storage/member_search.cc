#include "agent/storage/member_search.h"

#include <algorithm>
#include <array>

#include "agent/base/os/process_table.h"
#include "agent/base/os/run_to_end.h"
#include "agent/storage/disk_layers.h"

namespace hapair::agent {
namespace {

constexpr int kBlkidFoundNothing = 2;
constexpr std::size_t kMostStuckCalls = 8;

const std::string& program_in(const std::vector<std::string>& words) {
  return words.at(words.front() == "hapair-scan" ? 1 : 0);
}

std::string waits_for_disk(const std::string& program) { return program + " waits for a disk that does not answer"; }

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
  const std::string& program = program_in(words);
  ProcessResult ran = run_attached(words, wait_limit);
  if (ran.end == ProcessResult::End::timed_out) return std::unexpected(waits_for_disk(program));
  const bool found_nothing =
      program == "blkid" && ran.end == ProcessResult::End::exited && ran.code == kBlkidFoundNothing;
  if (ran.succeeded() || found_nothing) return std::move(ran.out);
  return std::unexpected(program + " failed or is not installed");
}

std::expected<std::string, std::string> MemberSearch::ask_all_disks(const std::vector<std::string>& words) const {
  const std::string& program = program_in(words);
  if (count_stuck_processes(program) >= kMostStuckCalls) return std::unexpected(waits_for_disk(program));
  return ask(words);
}

std::expected<std::vector<Signature>, std::string> MemberSearch::scan() const {
  std::vector<std::string> words{"blkid", "--cache-file", "/dev/null", "--output", "export"};
  const std::size_t options = words.size();
  for (const BlockDevice& device : BlockDevice::all()) {
    const BlockDevice disk = partitioned_disk(device).value_or(device);
    if ((is_reservable_disk(disk) || (scope == DiskScope::all && is_other_disk(disk))) && !multipath_map_of(disk))
      words.push_back(device.display_name());
  }
  if (words.size() == options) return {};
  const auto output = ask_all_disks(words);
  if (!output) return std::unexpected(output.error());
  return signatures_in(*output);
}

}  // namespace hapair::agent
