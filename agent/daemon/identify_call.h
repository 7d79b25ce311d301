// What goes to `hapaird --identify-storage`, and what comes back.
#pragma once

#include <istream>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/core/model/engine_events.h"
#include "agent/storage/storage_source.h"

namespace hapair::agent {

// `program` is hapaird.
ProcessSpec identify_call(const std::string& program, const PoolName& pool, const std::vector<StorageSource>& sources,
                          const IdentifyStorage& command);
// The child's work. Returns its output.
std::string answer_identify_call(std::istream& input);
StorageIdentified identified_in(const ProcessResult& result, const IdentifyStorage& command);

inline constexpr const char* kDiskDoesNotAnswer = "a disk does not answer";

}  // namespace hapair::agent
