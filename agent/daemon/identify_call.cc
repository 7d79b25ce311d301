#include "agent/daemon/identify_call.h"

#include <iomanip>
#include <sstream>
#include <utility>

#include "agent/base/state/storage_format.h"
#include "agent/storage/identification.h"

namespace hapair::agent {

ProcessSpec identify_call(const std::string& program, const PoolName& pool, const std::vector<StorageSource>& sources,
                          const IdentifyStorage& command) {
  std::ostringstream input;
  input << pool.view() << ' ' << command.served;
  for (const StorageSource& source : sources)
    input << '\n' << std::quoted(source.usage.text()) << std::quoted(source.mount_point) << std::quoted(source.detail);
  return {.argv = {program, "--identify-storage"},
          .environment = usual_environment(),
          .input = input.str(),
          .timeout = command.timeout,
          .what = "identification of the storage of " + pool.text(),
          .patient = true,
          .urgent = command.urgent,
          .whole_output = true};
}

std::string answer_identify_call(std::istream& input) {
  std::string pool;
  bool served = false;
  input >> pool >> served;
  StorageRecord found;
  StorageSource source;
  for (std::string usage;
       input >> std::quoted(usage) >> std::quoted(source.mount_point) >> std::quoted(source.detail);) {
    source.usage = Usage::parse(usage).value_or(Usage());
    if (auto identity = identify_storage(source, served)) found.storage[source.key()] = std::move(*identity);
  }
  return encode_storage_records({{PoolName::parse(pool).value_or(PoolName()), std::move(found)}});
}

StorageIdentified identified_in(const ProcessResult& result, const IdentifyStorage& command) {
  StorageIdentified identified{command.pool, command.serial};
  if (result.end == ProcessResult::End::timed_out) {
    identified.problem = kDiskDoesNotAnswer;
  } else if (auto found = decode_storage_records(result.out); result.succeeded() && found && !found->empty()) {
    identified.seen = std::move(found->begin()->second.storage);
  } else {
    identified.problem = objection_of(result, "hapaird --identify-storage");
  }
  return identified;
}

}  // namespace hapair::agent
