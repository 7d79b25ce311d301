// Watches a mailbox disk (ccm/wire/mailbox_disk.h) for a while, without writing.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/link_keys.h"
#include "ccm/wire/mailbox_disk.h"

namespace hapair::cli {

// The state of one node's heartbeat block.
struct BlockObservation {
  enum class State : std::uint8_t {
    blank,        // never written
    beats,        // its heartbeat advanced
    stands,       // its heartbeat did not advance
    garbage,      // not a heartbeat of that node
    version,      // an unsupported version
    forged,       // its MAC is wrong
    misdirected,  // a heartbeat for another disk or network of the pair
  };
  NodeName node;
  State state = State::blank;
  std::optional<ccm::BeatView> last;  // set for `beats` and `stands`
  std::uint64_t moved_by = 0;         // heartbeats counted within one incarnation

  void take(std::span<const std::byte> block, const ccm::DiskPair& of, std::uint8_t network, const ccm::LinkKeys& keys);
};
std::string_view text_of(BlockObservation::State state);

struct MailboxObservation {
  std::optional<ccm::DiskError> not_ours;
  int error = 0;                           // errno
  std::array<BlockObservation, 2> blocks;  // this node's, the partner's
  std::vector<Duration> reads;             // the duration of each read, shortest first
  Duration span{};                         // from the first read of both blocks to the last

  [[nodiscard]] bool whole() const { return error == 0 && !not_ours; }
};

// Watches until both heartbeats have advanced, or for `wait_limit` after the first read. `network` is the disk's number
// in the configuration. Blocks for as long as the disk does.
MailboxObservation observe_mailbox(const std::string& device, const ccm::DiskPair& of, std::uint8_t network,
                                   const ccm::LinkKeys& keys, Duration wait_limit);

// Checks the device's type, size, sector size and write access, but not its contents.
std::vector<std::string> problems_of_device(const std::string& device);
bool same_disk(const std::string& one, const std::string& other);

}  // namespace hapair::cli
