#include "agent/daemon/reason_record.h"

#include <fmt/core.h>

#include <string>

namespace hapair::agent {

std::vector<Record> reason_records(Instant now, const OperatorCommand& command, const CommandReply& reply,
                                   const PoolList& pools, DecisionRange opened) {
  using Kind = OperatorCommand::Kind;
  const bool stops_pools =
      (command.kind == Kind::stop_pool || command.kind == Kind::standby_on) && opened.first <= opened.last;
  if (command.kind == Kind::inhibit || command.kind == Kind::promote ||
      (command.reason.empty() && !command.length && !stops_pools))
    return {};
  if (!stops_pools) opened = {reply.decision, reply.decision};
  std::string text =
      command.by + (command.reason.empty() ? " gave no reason" : " gave the reason \"" + command.reason + "\"");
  if (command.length) text += fmt::format("; the hold ends after {} s", command.length->count());
  std::vector<Record> records;
  for (std::uint64_t decision = opened.first; decision <= opened.last; ++decision) {
    records.push_back({.when = now,
                       .severity = Severity::notice,
                       .kind = "reason",
                       .pool = command.pools.size() == 1 ? pools.at(command.pools.front()).name : PoolName(),
                       .decision = decision,
                       .text = text,
                       .fields = {{"by", command.by}, {"reason", command.reason}}});
  }
  return records;
}

}  // namespace hapair::agent
