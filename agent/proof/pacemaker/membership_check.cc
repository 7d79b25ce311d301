#include "agent/proof/pacemaker/membership_check.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

constexpr std::string_view kConsensus = "totem.consensus";
constexpr std::string_view kInForce = "runtime.config.totem.consensus";  // present even if kConsensus is not set
constexpr std::string_view kNote = "hapair-look.consensus";
constexpr unsigned kTries = 10;
constexpr Duration kLongestAnswer = std::chrono::seconds(3);  // for each query; Corosync answers from memory

// Looks up a key in corosync-cmapctl's "NAME (TYPE) = VALUE" lines; empty if it is missing.
std::string_view value_in(std::string_view list, std::string_view name, std::string_view type) {
  const std::string begin = std::string(name) + " (" + std::string(type) + ") = ";
  for (std::size_t at = 0; at < list.size();) {
    const std::size_t end = std::min(list.find('\n', at), list.size());
    const std::string_view line = list.substr(at, end - at);
    at = end + 1;
    if (line.starts_with(begin)) return line.substr(begin.size());
  }
  return {};
}

std::optional<std::uint32_t> number_in(std::string_view list, std::string_view name) {
  return parse_number<std::uint32_t>(value_in(list, name, "u32"));
}

std::string not_lowered(const ProcessResult& result) {
  return "cannot lower Corosync's totem.consensus for the membership check, so the usual timeout applies: " +
         objection_of(result, "corosync-cmapctl");
}

}  // namespace

MembershipCheck::MembershipCheck(const Parts& parts, Done done, Trouble trouble)
    : parts_(parts), done_(std::move(done)), trouble_(std::move(trouble)) {}

void MembershipCheck::ask(std::vector<std::string> arguments, Answer answer) {
  arguments.insert(arguments.begin(), parts_.config->cmapctl);
  ProcessSpec spec{.argv = std::move(arguments),
                   .environment = usual_environment(),
                   .input = "",
                   .timeout = std::min(parts_.config->timeout, kLongestAnswer),
                   .what = "asking Corosync"};
  running_ = parts_.runner->run(std::move(spec), [this, answer](const ProcessResult& result) {
    const auto ended = std::move(running_);  // keeps the process object alive until this callback returns
    (this->*answer)(result);
  });
}

void MembershipCheck::take_up() {
  takes_up_ = true;
  ask({}, &MembershipCheck::found);
}

void MembershipCheck::look() {
  if (!looks_ && !wanted_) began_ = parts_.clock->now();
  if (!looks_ && checked_at_ && parts_.clock->now() < *checked_at_ + parts_.pause) {
    refused_ = call_soon(parts_.loop, on_refused, this);
    return;
  }
  wanted_ = true;
  if (running_ != nullptr || looks_) return;  // end() takes care of the request
  wanted_ = takes_up_ = false;                // a check also finds a timeout that was left lowered
  looks_ = true;
  timer_.reset();
  ask({}, &MembershipCheck::found);
}

int MembershipCheck::on_refused(sd_event_source*, void* context) {
  auto* self = static_cast<MembershipCheck*>(context);
  self->refused_.reset();
  self->done_("a check has just been made", self->parts_.clock->now() - self->began_);
  return 0;
}

void MembershipCheck::found(const ProcessResult& result) {
  const std::string_view note = value_in(result.out, kNote, "str");
  const std::size_t space = note.find(' ');
  const auto before = parse_number<std::uint32_t>(note.substr(0, space));
  const auto to = space == std::string_view::npos ? std::nullopt : parse_number<std::uint32_t>(note.substr(space + 1));
  if (before && to) lowered_ = Lowered{*before, *to};
  if (std::exchange(takes_up_, false)) {
    // Retry if Corosync hangs, because it may still have the lowered timeout. A stopped Corosync has lost it.
    if (result.end == ProcessResult::End::timed_out && ++tries_ < kTries) {
      takes_up_ = true;
      return put_back_later();
    }
    return end("");
  }
  if (!result.succeeded()) return end(objection_of(result, "corosync-cmapctl"));
  const auto set = number_in(result.out, kConsensus);
  const auto in_force = set ? set : number_in(result.out, kInForce);
  const auto wanted = static_cast<std::uint32_t>(parts_.config->consensus / std::chrono::milliseconds(1));
  if (in_force && *in_force <= wanted) return gather();
  if (!lowered_) lowered_ = Lowered{set.value_or(0), 0};
  lowered_->to_ms = wanted;
  ask({"-s", std::string(kNote), "str", std::to_string(lowered_->before_ms) + " " + std::to_string(wanted)},
      &MembershipCheck::noted);
}

void MembershipCheck::noted(const ProcessResult& result) {
  if (!result.succeeded()) {  // without the note, a restarted hapaird could not restore the timeout
    lowered_.reset();
    trouble_(not_lowered(result));
    return gather();
  }
  ask({"-s", std::string(kConsensus), "u32", std::to_string(lowered_->to_ms)}, &MembershipCheck::lowered);
}

void MembershipCheck::lowered(const ProcessResult& result) {
  if (!result.succeeded()) trouble_(not_lowered(result));
  gather();
}

void MembershipCheck::gather() { ask({"-s", "runtime.force_gather", "str", "yes"}, &MembershipCheck::gathered); }

void MembershipCheck::gathered(const ProcessResult& result) {
  end(result.succeeded() ? "" : objection_of(result, "corosync-cmapctl"));
}

void MembershipCheck::end(const std::string& output_text) {
  const bool looked = std::exchange(looks_, false);
  if (lowered_) {
    tries_ = 0;
    put_back_later();
  }
  if (looked) {
    wanted_ = false;
    checked_at_ = parts_.clock->now();
    done_(output_text, *checked_at_ - began_);
  } else if (wanted_) {
    look();
  }
}

void MembershipCheck::put_back_later() {
  timer_ = call_at(parts_.loop, parts_.clock->now() + parts_.after, on_put_back, this);
}

int MembershipCheck::on_put_back(sd_event_source*, std::uint64_t, void* context) {
  auto* self = static_cast<MembershipCheck*>(context);
  self->ask({}, self->takes_up_ ? &MembershipCheck::found : &MembershipCheck::put_back);
  return 0;
}

void MembershipCheck::put_back(const ProcessResult& result) {
  if (!result.succeeded()) return was_put_back(result);
  // The note is gone if Corosync has restarted. If someone has changed the value meanwhile, keep theirs.
  if (value_in(result.out, kNote, "str").empty()) return forgotten(result);
  if (number_in(result.out, kConsensus) != lowered_->to_ms) return forget();
  if (lowered_->before_ms == 0) return ask({"-d", std::string(kConsensus)}, &MembershipCheck::was_put_back);
  ask({"-s", std::string(kConsensus), "u32", std::to_string(lowered_->before_ms)}, &MembershipCheck::was_put_back);
}

void MembershipCheck::was_put_back(const ProcessResult& result) {
  if (result.succeeded()) return forget();
  if (wanted_) return end("");
  if (++tries_ < kTries) return put_back_later();
  trouble_("cannot restore Corosync's totem.consensus after the membership check: " +
           objection_of(result, "corosync-cmapctl") +
           ". If Corosync is running, reload its configuration with corosync-cfgtool -R");
  lowered_.reset();
}

void MembershipCheck::forget() { ask({"-d", std::string(kNote)}, &MembershipCheck::forgotten); }

void MembershipCheck::forgotten(const ProcessResult&) {
  lowered_.reset();
  end("");
}

}  // namespace hapair::agent
