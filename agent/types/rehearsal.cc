#include "agent/types/rehearsal.h"

#include <cstdio>
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"

namespace hapair::agent {
namespace {

// The lines have the fields KIND, TEXT, REMEDY and COMMAND, separated by tabs.
void print_line(const char* kind, const ReadinessGap& gap) {
  std::printf("%s\t%s\t%s\t%s\n", kind, printable_line(gap.text).c_str(), printable_line(gap.remedy).c_str(),
              printable_line(gap.command).c_str());
  std::fflush(stdout);
}

}  // namespace

void Rehearsal::add(const ReadinessGap& gap) {
  blocked_ |= gap.blocks;
  print_line(gap.blocks ? "blocks" : "warns", gap);
}

void Rehearsal::refuse(const std::string& reason) {
  const std::size_t at = reason.rfind("; ");
  add({true, reason.substr(0, at), at == std::string::npos ? "correct that" : reason.substr(at + 2)});
}

void Rehearsal::begin_reading(const std::string& what) { print_line("reading", {false, what, ""}); }

std::string Rehearsal::owners(const std::string& key) const {
  const auto found = owners_.find(printable_line(key));
  return found == owners_.end() ? "" : found->second;
}

bool Rehearsal::differs(const std::string& key, const std::string& own) const {
  if (!pool.resources.empty()) print_line("uses", {false, key, own});
  return !own.empty() && !owners(key).empty() && owners(key) != printable_line(own);
}

// Not every agent has this action. The caller's timeout ends one that hangs.
std::string Rehearsal::run_agent(const ResourceConfig& resource, ParameterList more) {
  constexpr int kUnimplemented = 3;
  constexpr std::string_view kMark = "ocf-exit-reason:";
  if (resource.provider != "hapair") return {};
  ProcessSpec call = tool_call({resource.program, "rehearse"}, std::chrono::hours(1));
  call.attached = true;
  more.insert(more.end(), resource.parameters.begin(), resource.parameters.end());
  for (const auto& [name, value] : more)
    call.environment.push_back(std::string("OCF_RESKEY_").append(name).append("=").append(value));
  const ProcessResult result = run_to_end(std::move(call));
  if (result.succeeded() || (result.end == ProcessResult::End::exited && result.code == kUnimplemented))
    return printable_line(result.out);
  if (const std::string_view reason = last_line(result.err); reason.starts_with(kMark)) {
    refuse(std::string(reason.substr(kMark.size())));
  } else {
    add({true, objection_of(result, resource.program), "", "apt reinstall hapair"});
  }
  return {};
}

}  // namespace hapair::agent
