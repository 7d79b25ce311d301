#include "agent/types/drbd/drbd_state.h"

#include <charconv>
#include <sstream>
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kLargestProcBytes = std::size_t{4} << 20U;

// " 0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----". Without a link, the protocol is missing.
void read_device_line(std::istringstream& words, DrbdState& state) {
  state.exists = true;
  for (std::string word; words >> word;) {
    const std::size_t slash = word.find('/');
    if (word.starts_with("cs:") && word != "cs:Unconfigured") state.link = word.substr(3);
    if (word.starts_with("ro:")) {
      state.primary = word.starts_with("ro:Primary/");
      state.peer_primary = word.ends_with("/Primary");
      state.linked = !word.ends_with("/Unknown");
    }
    if (word.starts_with("ds:") && slash != std::string::npos) {
      state.disk = word.substr(3, slash - 3);
      state.peer_disk = word.substr(slash + 1);
    }
    state.suspended = word.starts_with('s');  // the flags come last
  }
}

}  // namespace

DrbdState parse_drbd_state(std::string_view text, int minor) {
  constexpr std::string_view kProgress = "sync'ed:";
  DrbdState state;
  if (constexpr std::string_view kVersion = "version: "; text.starts_with(kVersion)) {
    const std::string_view rest = text.substr(kVersion.size());
    if (!rest.starts_with("8.4.")) state.other_version = rest.substr(0, rest.find_first_of(" \n"));
  }
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    if (line.contains(": cs:")) {
      if (state.exists) break;
      std::istringstream words(line);
      if (std::string first; words >> first && first == std::to_string(minor) + ":") read_device_line(words, state);
    } else if (const std::size_t at = line.find(kProgress); state.exists && at != std::string::npos) {
      const std::size_t number = line.find_first_not_of(' ', at + kProgress.size());
      if (double percent = 0; number != std::string::npos &&
                              std::from_chars(&line[number], line.data() + line.size(), percent).ec == std::errc())
        state.resync_percent = percent;
    }
  }
  return state;
}

std::string read_proc_drbd() { return read_file("/proc/drbd", kLargestProcBytes).value_or(""); }

std::uint64_t drbd_size_bytes(int minor) {
  constexpr std::uint64_t kSectorBytes = 512;
  const auto sectors = read_file("/sys/block/drbd" + std::to_string(minor) + "/size", kSectorBytes);
  return parse_number<std::uint64_t>(trimmed(sectors.value_or(""))).value_or(0) * kSectorBytes;
}

std::string version_problem(const DrbdState& state) {
  return state.other_version.empty() ? ""
                                     : "this kernel has DRBD " + state.other_version +
                                           ", and hapair supports only DRBD 8.4 from Debian's kernel";
}

CopyState copy_state_of(const DrbdState& state) {
  if (state.disk == "UpToDate") {
    // A connected partner is only consistent just before its resynchronization, of which it may not know yet.
    const bool behind = (state.linked && state.peer_disk == "Consistent") || state.peer_disk == "Outdated" ||
                        state.peer_disk == "Inconsistent" || state.peer_disk == "Diskless" ||
                        state.peer_disk == "Failed";
    return behind ? CopyState::sole : CopyState::current;
  }
  if (state.disk == "Outdated" || state.disk == "Inconsistent") return CopyState::stale;
  return state.disk == "Diskless" || state.disk == "Failed" ? CopyState::absent : CopyState::unknown;
}

}  // namespace hapair::agent
