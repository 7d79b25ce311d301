#include "agent/types/drbd/drbd_resource.h"

#include <sys/stat.h>
#include <unistd.h>
#include <ranges>

#include <chrono>
#include <utility>
#include <vector>
#include "agent/base/os/text.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

// DRBD tries every 10 s, after LinkUpkeep's pause of up to 16 s.
constexpr Duration kTimeToConnect = std::chrono::seconds(30);
constexpr std::size_t kNumberBytes = 32;
constexpr std::string_view kRefusedByDrbd =
    "DRBD has refused the connection, as it does if a disk is too small or holds other data; see journalctl --dmesg";

std::string problem_in(const ProcessResult& result) {
  return result.succeeded() ? "" : objection_of(result, "the DRBD agent");
}

}  // namespace

std::optional<WitnessRecord> read_agreement(const std::string& file) {
  const auto text = read_file(file, 3 * kNumberBytes);
  if (!text) return std::nullopt;
  if (text->empty()) return WitnessRecord{};
  // Up to 0.4.0, the witness is the second and last number. Later releases write 0 there.
  std::vector<std::uint64_t> numbers;
  for (const auto word : std::views::split(*text, ' ')) {
    const auto number = parse_number<std::uint64_t>(std::string_view(word.begin(), word.end()));
    if (!number) return std::nullopt;
    numbers.push_back(*number);
  }
  if (numbers.size() < 2 || numbers.size() > 3 || numbers[0] > kHighestKeptEpoch) return std::nullopt;
  return WitnessRecord{Epoch(numbers[0]), numbers.back()};
}

std::string agreement_text(const WitnessRecord& record) {
  if (record == WitnessRecord{}) return "";
  return std::to_string(record.harmless.value()) + " 0 " + std::to_string(record.witness);
}

ProcessSpec drbd_call(const DrbdConfig& drbd, const std::string& action) {
  return {.argv = {drbd.program, action, drbd.resource, std::to_string(drbd.minor)},
          .environment = usual_environment(),
          .input = "",
          .timeout = std::chrono::seconds(60),
          .what = "DRBD " + action + " of " + drbd.resource,
          .patient = true};
}

DrbdResource::DrbdResource(ProcessRunner& runner, PoolIndex pool, DrbdConfig config, Step step)
    : runner_(runner),
      pool_(pool),
      config_(std::move(config)),
      step_(std::move(step)),
      agreed_earlier_(read_agreement(agreement_file_)) {}

void DrbdResource::on_event(const DrbdEvent& event) {
  using Kind = DrbdEvent::Kind;
  if (event.resource != config_.resource) return;
  if (event.kind == Kind::connected) ++connections_;
  if (event.kind == Kind::handler_called) calls_.on_called();
  if (event.kind == Kind::handler_ended) calls_.on_ended();
  if (event.kind == Kind::split_brain) split_brain_ = true;
  partner_disk_.on_event(event);
}

void DrbdResource::on_events_missed() {
  ++connections_;
  partner_disk_.forget();
}

void DrbdResource::refresh(Instant now, std::string_view proc_drbd, CopyState partner, bool hands_off) {
  const DrbdState before = std::exchange(state_, parse_drbd_state(proc_drbd, config_.minor));
  hands_off_ = hands_off;
  if (state_.primary && state_.has_data() && !state_.linked && !state_.suspended) partner_disk_.forget();
  const bool partner_changed = std::exchange(partner_copy_, partner) != partner;
  if (partner_changed || !reported_ || state_.diskless() != before.diskless()) connecting_until_ = now + kTimeToConnect;
  if (state_.linked) connecting_until_ = {};
  connecting_ = now < connecting_until_ && may_connect(state_, partner) && !split_brain_;
  if (calls_.scan(now) || (state_.linked && !before.linked)) ++connections_;
  if (state_.linked) split_brain_ = false;
  if (state_.linked || state_.diskless() != before.diskless()) problem_.clear();
  if (listens_ && state_.standalone() && !outdating_) problem_ = kRefusedByDrbd;
  listens_ &= !state_.standalone() && !state_.linked;
  // Writes stay held between a handler that has given up and the next one.
  const bool held = !state_.linked && (calls_.any() || (state_.suspended && reported_ && reported_->hold != 0));
  const bool accepting = is_being_accepted();
  const CopySeen seen{pool_,
                      accepting ? CopyState::stale : copy_state_of(state_),
                      state_.linked,
                      connections_,
                      held ? calls_.number() : 0,
                      agreed_earlier_.has_value(),
                      agreed_earlier_.value_or(WitnessRecord{}),
                      state_.primary,
                      state_.peer_primary,
                      partner_disk_.has_only_copy() && !accepting};
  if (std::exchange(reported_, seen) != seen) step_(seen);
  // A disk that hangs blocks the command, but not the change of state. After a boot, no copy is current anyway.
  if (outdating_ && !state_.linked && state_.disk == "Outdated") end_outdating("");
  run_due_action();
  // Held writes need a handler even during maintenance, or no answer could end them.
  if (changing_link_ || outdating_ || accepting || (hands_off && !state_.suspended)) return;
  const Action action = upkeep_.next(now, state_, {partner, calls_.any() || calls_.expected(), split_brain_});
  if (action != Action::none) change_link(action);
}

// `hapair drbd first` may still be creating the file system, so the pool must not start yet. The mark outlasts the
// change.
bool DrbdResource::is_being_accepted() const {
  const auto process = read_file(std::string(kDrbdFolder) + "/" + config_.resource + ".accepting", kNumberBytes);
  return process && ::access(("/proc/" + std::string(trimmed(*process)) + "/stat").c_str(), F_OK) == 0 &&
         !trimmed(*process).empty();
}

std::string DrbdResource::problem() const {
  if (!state_.other_version.empty()) return version_problem(state_);
  if (!state_.exists) return config_.device() + " does not exist; hapair prepare creates it";
  const bool waits = hands_off_ && state_.standalone() && !state_.diskless();
  if (waits) return "hapaird connects it only after the maintenance";
  return connecting() ? "DRBD is still connecting" : problem_;
}

// If the file cannot be written, the next hapaird waits for the partner's confirmation.
void DrbdResource::store_agreement(const StoreAgreement& agreement) const {
  ::unlink(agreement_file_.c_str());
  if (!agreement.agreed) return;
  ::mkdir(kDrbdFolder, 0700);
  (void)replace_file(agreement_file_, agreement_text(agreement.witness), Durability::until_reboot);
}

void DrbdResource::drop_link() {
  drop_due_ = true;
  run_due_action();
}

void DrbdResource::run_due_action() {
  if (!changing_link_ && std::exchange(drop_due_, false)) change_link(Action::disconnect);
}

void DrbdResource::change_link(Action action) {
  const char* name = action == Action::attach ? "attach" : action == Action::connect ? "connect" : "disconnect";
  listens_ &= action == Action::attach;
  changing_link_ = runner_.run(drbd_call(config_, name), [this, action](const ProcessResult& result) {
    const auto ended = std::move(changing_link_);  // keeps this callback alive until it returns
    const std::string problem = problem_in(result);
    if (!problem.empty() || problem_ != kRefusedByDrbd) problem_ = problem;
    listens_ |= action == Action::connect && problem.empty();
    run_due_action();
  });
}

void DrbdResource::outdate() {
  awaits_outdating_ = true;
  listens_ = false;
  if (outdating_) return;
  outdating_ = runner_.run(drbd_call(config_, "outdate"), [this](const ProcessResult& result) {
    const auto ended = std::move(outdating_);
    end_outdating(problem_in(result));
  });
}

void DrbdResource::end_outdating(const std::string& problem) {
  if (std::exchange(awaits_outdating_, false)) step_(CopyOutdated{pool_, problem});
}

}  // namespace hapair::agent
