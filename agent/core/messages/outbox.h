// Collects the output of one step, and numbers the decisions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Outbox {
 public:
  Outbox(const EngineConfig& config, msg::Wording wording)
      : config_(config), wording_(wording), next_decision_(config.first_decision) {}

  template <class Message>
  void log(Instant when, std::uint64_t decision, const Message& message) {
    add(when, PoolName(), decision, render(message));
  }
  template <class Message>
  void log(Instant when, PoolIndex pool, std::uint64_t decision, const Message& message) {
    add(when, config_.pools[pool].name, decision, render(pool, message));
  }
  template <class Message>
  [[nodiscard]] auto render(const Message& message) const {
    return message.render(names({}));
  }
  template <class Message>
  [[nodiscard]] auto render(PoolIndex pool, const Message& message) const {
    return message.render(names(config_.pools[pool].name.view()));
  }
  // Adds a field to the events logged so far in this step.
  void tag_events(const std::string& name, const std::string& value);
  void name_options(bool named) { wording_.options = named; }

  void send(Command command);
  void send_first(Command command);
  void persist(PersistRequest request);
  void reply(CommandReply reply);
  void publish() { output_.publish = true; }
  EngineOutput take();

  std::uint64_t new_decision() { return next_decision_++; }
  // Returns the next decision number without consuming it. Call use_decision() if the number was used.
  [[nodiscard]] std::uint64_t next_decision() const { return next_decision_; }
  void use_decision(std::uint64_t decision) {
    if (decision == next_decision_) ++next_decision_;
  }

 private:
  [[nodiscard]] msg::Names names(std::string_view pool) const;
  void add(Instant when, const PoolName& pool, std::uint64_t decision, msg::Message message);

  const EngineConfig& config_;
  msg::Wording wording_;
  std::uint64_t next_decision_;
  EngineOutput output_;
};

}  // namespace hapair::agent
