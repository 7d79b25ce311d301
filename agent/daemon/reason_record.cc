#include "agent/daemon/reason_record.h"

#include <fmt/core.h>

#include <string>

namespace hapair::agent {

std::optional<Record> reason_record(Instant now, const OperatorCommand& command, const CommandReply& reply,
                                    const PoolList& pools) {
  using Kind = OperatorCommand::Kind;
  if (command.kind == Kind::inhibit || command.kind == Kind::promote || (command.reason.empty() && !command.length))
    return std::nullopt;
  std::string text =
      command.by + (command.reason.empty() ? " gave no reason" : " gave the reason \"" + command.reason + "\"");
  if (command.length) text += fmt::format("; the hold ends after {} s", command.length->count());
  return Record{.when = now,
                .severity = Severity::notice,
                .kind = "reason",
                .pool = command.pools.size() == 1 ? pools.at(command.pools.front()).name : PoolName(),
                .decision = reply.decision,
                .text = text,
                .fields = {{"by", command.by}, {"reason", command.reason}}};
}

}  // namespace hapair::agent
