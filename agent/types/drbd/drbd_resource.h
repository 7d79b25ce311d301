// One pool's DRBD resource in hapaird: reports its copy to the engine, and carries out the engine's commands.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include "agent/base/os/process.h"
#include "agent/core/model/engine_events.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/drbd/drbd_events.h"
#include "agent/types/drbd/drbd_state.h"
#include "agent/types/drbd/handler_calls.h"
#include "agent/types/drbd/link_upkeep.h"
#include "agent/types/drbd/partner_disk.h"

namespace hapair::agent {

// A call of the resource agent, for one of its actions besides OCF's.
ProcessSpec drbd_call(const DrbdConfig& drbd, const std::string& action);

// The file has the record's two numbers, or is empty without a witness.
std::optional<WitnessRecord> read_agreement(const std::string& file);
std::string agreement_text(const WitnessRecord& record);

class DrbdResource {
 public:
  using Step = std::function<void(const Event&)>;
  DrbdResource(ProcessRunner& runner, PoolIndex pool, DrbdConfig config, Step step);

  void on_event(const DrbdEvent& event);
  void on_events_missed();
  // Call after the events that came before `proc_drbd` was read. With `hands_off`, the link is left as it is.
  void refresh(Instant now, std::string_view proc_drbd, CopyState partner, bool hands_off);

  void outdate();
  void drop_link();
  void store_agreement(const StoreAgreement& agreement) const;
  void answer(const AnswerHold& answer) { calls_.answer(answer.hold, answer.answer); }

  [[nodiscard]] const DrbdConfig& config() const { return config_; }
  [[nodiscard]] const DrbdState& state() const { return state_; }
  [[nodiscard]] bool split_brain() const { return split_brain_; }
  // Why the disk is not attached or the link is not up; may be empty.
  [[nodiscard]] std::string problem() const;
  // The link has not had time to come up yet.
  [[nodiscard]] bool connecting() const {
    return problem_.empty() && connecting_ && !state_.diskless() && !(hands_off_ && state_.standalone());
  }
  [[nodiscard]] bool expects_call() const { return calls_.expected(); }

 private:
  using Action = LinkUpkeep::Action;

  [[nodiscard]] bool is_being_accepted() const;
  void run_due_action();
  void change_link(Action action);
  void end_outdating(const std::string& problem);

  ProcessRunner& runner_;
  PoolIndex pool_;
  DrbdConfig config_;
  Step step_;
  DrbdState state_;
  HandlerCalls calls_{kDrbdFolder, config_.resource};
  std::string agreement_file_ = std::string(kDrbdFolder) + "/agreed+" + config_.resource;
  std::optional<WitnessRecord> agreed_earlier_;
  LinkUpkeep upkeep_;
  PartnerDisk partner_disk_;
  std::uint64_t connections_ = 0;
  std::optional<CopySeen> reported_;
  bool split_brain_ = false;
  bool drop_due_ = false;
  bool hands_off_ = false;
  bool listens_ = false;  // hapaird has asked for a connection, and DRBD has yet to make it
  bool awaits_outdating_ = false;
  CopyState partner_copy_ = CopyState::none;
  Instant connecting_until_;
  bool connecting_ = false;
  std::string problem_;
  std::unique_ptr<RunningProcess> changing_link_;
  std::unique_ptr<RunningProcess> outdating_;
};

}  // namespace hapair::agent
