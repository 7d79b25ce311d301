#include "agent/types/nfs/grace_period.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/server_mounts.h"
#include "agent/types/nfs/client_records.h"
#include "ccm/base/replace_file.h"
#include "ccm/base/time.h"

namespace hapair::files {
namespace {

constexpr int kShortLeaseS = 20;
constexpr int kKernelDefaultS = 90;
constexpr const char* kLeaseTime = "/proc/fs/nfsd/nfsv4leasetime";
constexpr const char* kGraceTime = "/proc/fs/nfsd/nfsv4gracetime";

// "SECONDS EPOCH". nfsdcld's epoch shows whether a server has run since that kept no record.
std::string lease_file(const std::string& state_folder) { return state_folder + "/lease"; }
std::string database_in(const std::string& state_folder) { return state_folder + "/nfsdcld/main.sqlite"; }
// Has the time of the start, until the grace period has ended and the lease is recorded.
std::string start_mark() { return std::string(kMarks) + "/grace"; }

std::optional<int> previous_lease_s(const std::string& state_folder) {
  if (!path_exists(database_in(state_folder))) return 0;
  const std::vector<std::string> words = split_trimmed(value_in(lease_file(state_folder)), " ");
  const std::optional<std::int64_t> epoch = grace_epoch(database_in(state_folder));
  if (words.size() != 2 || !epoch || parse_number<std::int64_t>(words[1]) != epoch) return std::nullopt;
  return parse_number<int>(words[0]);
}

}  // namespace

void set_short_lease(const std::string& state_folder, Changes& changes) {
  constexpr int kKernelLimitS = 3600;
  if (!path_exists(database_in(state_folder)))
    std::ignore = replace_entry(lease_file(state_folder), "", Durability::on_disk);
  // The network namespace keeps both times from an earlier start.
  const bool is_short = path_exists(lease_file(state_folder));
  const int lease_s = is_short ? kShortLeaseS : kKernelDefaultS;
  const int grace_s = std::clamp(previous_lease_s(state_folder).value_or(kKernelDefaultS), lease_s, kKernelLimitS);
  changes.write(kLeaseTime, std::to_string(lease_s));
  changes.write(kGraceTime, std::to_string(grace_s));
  if (is_short) changes.write(start_mark(), std::to_string(ns_of(SystemClock().now())));
}

// Until the grace period has ended, a client may still have the previous lease. NFSv3 has no word for "finished", and
// sm-notify repeats its first notices within seconds.
void follow_grace_period(const std::string& state_folder) {
  const std::optional<std::int64_t> started_ns = parse_number<std::int64_t>(value_in(start_mark()));
  if (!started_ns) return;
  const std::optional<int> lease_s = parse_number<int>(value_in(kLeaseTime));
  const std::optional<int> grace_s = parse_number<int>(value_in(kGraceTime));
  const std::optional<std::int64_t> epoch = grace_epoch(database_in(state_folder));
  if (!lease_s || !grace_s || !epoch) return;
  const bool has_ended = Duration(ns_of(SystemClock().now()) - *started_ns) >= std::chrono::seconds(*grace_s);
  const std::string record = fmt::format("{} {}\n", has_ended ? *lease_s : std::max(*lease_s, *grace_s), *epoch);
  const bool is_stored = record == content_of(lease_file(state_folder)) ||
                         replace_entry(lease_file(state_folder), record, Durability::on_disk).has_value();
  if (has_ended) Changes().write("/proc/fs/lockd/nlm_end_grace", "Y\n");
  if (has_ended && is_stored) ::unlink(start_mark().c_str());
}

bool has_short_lease() { return parse_number<int>(value_in(kLeaseTime)).value_or(0) < kKernelDefaultS; }

}  // namespace hapair::files
