// `hapair drill schedule`: a systemd timer that runs chosen drills one after the other.
#pragma once

#include <string>
#include <vector>

#include "agent/tools/client/contact.h"

namespace hapair::drills {

struct ScheduleOptions {
  std::vector<std::string> faults;
  std::string when;   // systemd.time(7), such as "Sun 03:00"
  bool show = false;  // print the units and install nothing
  bool remove = false;
};

cli::Exit schedule(const cli::Common& common, const ScheduleOptions& options);

struct Units {
  std::string service;
  std::string timer;
};
Units units_of(const ScheduleOptions& options, const std::string& program, const std::string& config,
               const std::string& pair);

}  // namespace hapair::drills
