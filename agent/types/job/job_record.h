// What is known about the runs of a job. The record is kept with the pool, so the next owner can make up for a run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::job {

// The times are seconds since 1970.
struct JobRecord {
  std::int64_t created_s = 0;
  std::int64_t succeeded_s = 0;  // zero: never
  bool unfinished = false;       // the last run is in progress, or was interrupted
  bool failed = false;           // the last completed run has failed

  bool operator==(const JobRecord&) const = default;
};

std::string encode(const JobRecord& record);
// Nothing if the bytes are damaged, or of another version.
std::optional<JobRecord> decode(std::string_view bytes);

// As in OCF_RESOURCE_INSTANCE.
inline std::string instance_of(const std::string& pool, const std::string& resource) { return pool + "." + resource; }

// The files of a job in /run.
struct JobFiles {
  explicit JobFiles(const std::string& instance) : permit("/run/hapair-jobs/" + instance + ".permit") {}

  // A link to the folder that keeps the record. The job's service starts only while this exists.
  std::string permit;
  std::string stem = permit.substr(0, permit.rfind('.'));
  std::string record = stem + ".record";    // a copy, which can be read while the pool's disk hangs
  std::string service = stem + ".service";  // from the first run on, a link whose text is the service's name
  std::string running = stem + ".running";  // the same, during a run
  std::string on_time = stem + ".on-time";  // the job is not overdue before this time
};

// Nothing unless the job has been started on this node.
std::optional<JobRecord> current_record(const std::string& instance);
// Copies the record from `folder` to /run, or creates one. Returns whether /run has it.
bool adopt_record(const std::string& instance, const std::string& folder, std::int64_t now_s);
// If the folder cannot take it, the next owner only runs the job once too often.
void store_record(const std::string& instance, const std::string& folder, const JobRecord& record);

}  // namespace hapair::job
