// The agent `systemd-timer`, which lets a timer run where its pool is served. A job never fails its pool: whatever is
// wrong with it is a warning of the monitor.
#pragma once

#include <string>

#include "agent/types/files/ocf_result.h"
#include "agent/types/files/settings.h"

namespace hapair::job {

files::OcfResult run_job_action(const std::string& action, const files::Settings& settings,
                                const std::string& instance);

// The drop-in of the job's service calls these. The first returns whether the run may begin.
bool begin_run(const std::string& instance, const std::string& service);
// What systemd gives to ExecStopPost=.
struct RunEnd {
  std::string service_result;
  std::string exit_code;
  std::string exit_status;
};
void end_run(const std::string& instance, const RunEnd& end);

}  // namespace hapair::job
