#include "agent/health/readiness/readiness_call.h"

#include <algorithm>
#include <array>
#include <iomanip>
#include <sstream>
#include "agent/health/readiness/disk_check.h"

namespace hapair::agent {
namespace {

constexpr std::array kRehearsedFields{&ResourceConfig::name,  &ResourceConfig::type, &ResourceConfig::provider,
                                      &ResourceConfig::agent, &ResourceConfig::unit, &ResourceConfig::program};

void write_pairs(std::ostream& out, const ParameterList& pairs) {
  out << ' ' << pairs.size();
  for (const auto& [key, value] : pairs) out << std::quoted(key) << std::quoted(value);
}

ParameterList read_pairs(std::istream& input) {
  ParameterList pairs;
  std::size_t count = 0;
  input >> count;
  for (std::string key, value; pairs.size() < count && input >> std::quoted(key) >> std::quoted(value);)
    pairs.emplace_back(key, value);
  return pairs;
}

}  // namespace

std::string rehearsal_input(const PoolConfig& pool) {
  std::ostringstream out;
  for (const ResourceConfig& resource : pool.resources) {
    out << '\n' << static_cast<int>(resource.kind);
    for (const auto field : kRehearsedFields) out << std::quoted(resource.*field);
    write_pairs(out, resource.parameters);
    out << ' ' << resource.after.size();
    for (const std::size_t index : resource.after) out << ' ' << index;
  }
  return out.str();
}

Rehearsal read_rehearsal(std::istream& input) {
  const ParameterList owners = read_pairs(input);
  PoolConfig pool;
  for (int kind = 0; input >> kind;) {
    ResourceConfig& resource = pool.resources.emplace_back();
    resource.kind = static_cast<ResourceKind>(kind);
    for (const auto field : kRehearsedFields) input >> std::quoted(resource.*field);
    resource.parameters = read_pairs(input);
    std::size_t count = 0;
    input >> count;
    for (std::size_t index = 0; resource.after.size() < count && input >> index;) resource.after.push_back(index);
  }
  for (ResourceConfig& resource : pool.resources)
    std::erase_if(resource.after, [&pool](std::size_t index) { return index >= pool.resources.size(); });
  return {std::move(pool), {owners.begin(), owners.end()}};
}

ProcessSpec readiness_call(const std::string& program, const std::vector<Need>& needs, const std::string& resources,
                           const OwnerFacts& owners) {
  constexpr Duration kDiskTimeout = std::chrono::seconds(20);
  const bool runs_tools =
      std::ranges::any_of(needs, [](const Need& need) { return need.kind >= Need::Kind::volume_group; });
  std::ostringstream input;
  write_pairs(input, {owners.begin(), owners.end()});
  ProcessSpec spec{.argv = {program, "--check-readiness"},
                   .environment = usual_environment(),
                   .input = input.str() + resources,
                   .timeout = kDiskTimeout + (runs_tools ? 2 * kToolTimeout : Duration{}),
                   .what = "a readiness check",
                   .patient = true,
                   .whole_output = true};
  for (const Need& need : needs) spec.argv.push_back(need.text());
  spec.argv.emplace_back(kInputFollows);
  return spec;
}

// The resources are rehearsed last, after a line that names no disk.
Readiness readiness_in(const ProcessResult& result) {
  Readiness found;
  std::string reading;
  std::istringstream lines(result.out);
  for (std::string line; std::getline(lines, line);) {
    std::array<std::string, 4> fields;
    std::istringstream stream(line);
    for (std::string& field : fields) std::getline(stream, field, '\t');
    if (fields[0] == "uses" && !fields[2].empty()) found.facts[fields[1]] = fields[2];
    if (fields[0] == "reading") {
      reading = fields[1];
      found.rehearsal_passed = reading.empty() && result.succeeded();
    } else if (fields[0] == "blocks" || fields[0] == "warns") {
      found.gaps.push_back({fields[0] == "blocks", fields[1], fields[2], fields[3]});
      found.rehearsal_passed = false;
    }
  }
  if (result.end == ProcessResult::End::timed_out && !reading.empty()) {
    found.gaps.push_back({true, reading + " does not answer", kRepairPath});
  } else if (result.end == ProcessResult::End::timed_out) {
    found.gaps.push_back({true, "a program or user database that its start needs does not answer",
                          "find what waits below hapaird with ps axf"});
  } else if (!result.succeeded()) {
    found.gaps.push_back(
        {true, "its disks and programs could not be checked: " + objection_of(result, "hapaird"), "", "hapair check"});
  }
  return found;
}

}  // namespace hapair::agent
