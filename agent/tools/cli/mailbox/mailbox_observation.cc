#include "agent/tools/cli/mailbox/mailbox_observation.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "ccm/base/direct_io.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

constexpr Duration kStep = std::chrono::milliseconds(20);

int timed_read(const Fd& disk, std::size_t number, const DirectBlock& into, std::vector<Duration>& took) {
  const SystemClock clock;
  const Instant begun = clock.now();
  const int failed = read_block(disk, number, into);
  if (failed == 0) took.push_back(clock.now() - begun);
  return failed;
}

}  // namespace

std::string_view text_of(BlockObservation::State state) {
  switch (state) {
    case BlockObservation::State::blank:
      return "blank";
    case BlockObservation::State::beats:
      return "beats";
    case BlockObservation::State::stands:
      return "stands";
    case BlockObservation::State::garbage:
      return "garbage";
    case BlockObservation::State::version:
      return "version";
    case BlockObservation::State::forged:
      return "forged";
    case BlockObservation::State::misdirected:
      return "misdirected";
  }
  return "unknown";
}

void BlockObservation::take(std::span<const std::byte> block, const ccm::DiskPair& of, std::uint8_t network,
                            const ccm::LinkKeys& keys) {
  const bool moved_before = state == State::beats;
  const auto bytes = block.first(ccm::kBeatBytes);
  const bool empty = std::ranges::all_of(bytes, [](std::byte byte) { return byte == std::byte{}; });
  const auto beat = ccm::parse_beat(bytes);
  const auto found = [&](State what) {
    state = what;
    last.reset();
  };
  if (empty) return found(State::blank);
  if (!beat) return found(beat.error() == ccm::BeatError::version ? State::version : State::garbage);
  if (beat->pair != of.pair || beat->sender != node) return found(State::garbage);
  if (keys.find([bytes](const ccm::Key& key) { return ccm::beat_is_authentic(bytes, key); }) == nullptr)
    return found(State::forged);
  if (beat->network != network) return found(State::misdirected);
  const bool same_incarnation = last && last->incarnation == beat->incarnation;
  const bool moved = last && (!same_incarnation || last->sequence != beat->sequence);
  if (same_incarnation && beat->sequence > last->sequence) moved_by += beat->sequence - last->sequence;
  state = moved || moved_before ? State::beats : State::stands;
  last = *beat;
}

MailboxObservation observe_mailbox(const std::string& device, const ccm::DiskPair& of, std::uint8_t network,
                                   const ccm::LinkKeys& keys, Duration wait_limit) {
  MailboxObservation observed;
  observed.blocks[0].node = of.node;
  observed.blocks[1].node = of.partner;
  // O_NONBLOCK, in case the path is a FIFO.
  const Fd disk(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC | O_NONBLOCK));
  if (!disk.valid()) {
    observed.error = errno;
    return observed;
  }
  const DirectBlock block;
  const ccm::LinkKeys beats_key = keys.derived(ccm::beat_key);
  const SystemClock clock;
  std::optional<Instant> begun;
  while (true) {
    observed.error = timed_read(disk, 0, block, observed.reads);
    if (observed.error == 0) {
      const auto checked = ccm::check_disk_header(block.bytes(), of);
      observed.not_ours = checked ? std::nullopt : std::optional(checked.error());
    }
    for (std::size_t i = 0; i < observed.blocks.size() && observed.whole(); ++i) {
      const std::size_t number = i == 0 ? ccm::beat_block(of.node, of.partner) : ccm::beat_block(of.partner, of.node);
      observed.error = timed_read(disk, number, block, observed.reads);
      if (observed.error == 0) observed.blocks.at(i).take(block.bytes(), of, network, beats_key);
    }
    if (!begun) begun = clock.now();
    observed.span = clock.now() - *begun;
    const bool all_beat = std::ranges::all_of(
        observed.blocks, [](const BlockObservation& one) { return one.state == BlockObservation::State::beats; });
    if (!observed.whole() || all_beat || observed.span >= wait_limit) break;
    std::this_thread::sleep_for(kStep);
  }
  std::ranges::sort(observed.reads);
  return observed;
}

std::vector<std::string> problems_of_device(const std::string& device) {
  std::vector<std::string> problems;
  struct stat st{};
  if (::stat(device.c_str(), &st) != 0) return {errno_text(device)};
  if (!S_ISBLK(st.st_mode)) {
    if (!S_ISREG(st.st_mode)) return {device + ": not a block device or a file"};
    if (st.st_size < static_cast<off_t>(ccm::kDiskBytes)) {
      problems.push_back(device + ": has " + std::to_string(st.st_size) + " bytes; a mailbox disk needs " +
                         std::to_string(ccm::kDiskBytes));
    }
    return problems;
  }
  const Fd disk(::open(device.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!disk.valid()) return {errno_text(device)};
  std::uint64_t bytes = 0;
  int read_only = 0;
  int sector = 0;
  if (::ioctl(disk.get(), BLKGETSIZE64, &bytes) == 0 && bytes < ccm::kDiskBytes) {
    problems.push_back(device + ": has " + std::to_string(bytes) + " bytes; a mailbox disk needs " +
                       std::to_string(ccm::kDiskBytes));
  }
  if (::ioctl(disk.get(), BLKROGET, &read_only) == 0 && read_only != 0) {
    problems.push_back(device + ": is read-only, so heartbeats cannot be written");
  }
  if (::ioctl(disk.get(), BLKSSZGET, &sector) == 0 && sector > static_cast<int>(ccm::kDiskBlockBytes)) {
    problems.push_back(device + ": has sectors of " + std::to_string(sector) + " bytes; at most " +
                       std::to_string(ccm::kDiskBlockBytes) + " is supported");
  }
  return problems;
}

bool same_disk(const std::string& one, const std::string& other) {
  struct stat first{};
  struct stat second{};
  if (::stat(one.c_str(), &first) != 0 || ::stat(other.c_str(), &second) != 0) return false;
  if (S_ISBLK(first.st_mode) && S_ISBLK(second.st_mode)) return first.st_rdev == second.st_rdev;
  return first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

}  // namespace hapair::cli
