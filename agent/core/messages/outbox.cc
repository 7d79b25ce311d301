#include "agent/core/messages/outbox.h"

#include <utility>

namespace hapair::agent {

void Outbox::tag_events(const std::string& name, const std::string& value) {
  for (Record& record : output_.records) record.fields.emplace_back(name, value);
}

void Outbox::send(Command command) { output_.commands.push_back(std::move(command)); }

void Outbox::send_first(Command command) { output_.commands.insert(output_.commands.begin(), std::move(command)); }

void Outbox::persist(PersistRequest request) { output_.persist = std::move(request); }

void Outbox::reply(CommandReply reply) { output_.reply = std::move(reply); }

EngineOutput Outbox::take() { return std::exchange(output_, {}); }

msg::Names Outbox::names(std::string_view pool) const {
  return {config_.self.view(), config_.partner.view(), pool, wording_};
}

void Outbox::add(Instant when, const PoolName& pool, std::uint64_t decision, msg::Message message) {
  output_.records.push_back({when, message.severity, std::move(message.kind), pool, decision, std::move(message.text),
                             std::move(message.fields)});
}

}  // namespace hapair::agent
