#include "agent/tools/drills/iscsi_reads.h"

#include <poll.h>

#include <fstream>

#include "ccm/base/time.h"

namespace hapair::drills {
namespace {

using std::chrono::milliseconds;

constexpr int kPollMs = 10;  // how often the deadlines are checked
// Timeouts for a real network, longer than the demo's.
constexpr iscsi::Timeouts kWaitLimit{
    .connect = milliseconds(50), .dial = milliseconds(250), .operation = milliseconds(250)};

}  // namespace

IscsiReads::IscsiReads(iscsi::Target target) : target_(std::move(target)), timeouts_(kWaitLimit) {}

std::string IscsiReads::once() {
  using State = iscsi::Session::State;
  const SystemClock clock;
  bool asked = false;
  answered_ = false;
  const auto done = [this](Instant, std::uint64_t, bool ok) { answered_ = ok; };
  if (!session_) session_ = std::make_unique<iscsi::Session>(target_, timeouts_, clock.now(), done);
  while (!answered_ && session_->state() != State::failed) {
    if (session_->state() == State::ready && !asked) {
      asked = true;
      block_.resize(static_cast<std::size_t>(session_->block_bytes()));
      session_->read(clock.now(), 0, 0, block_);
    }
    pollfd wait{.fd = session_->fd(), .events = session_->events(), .revents = 0};
    ::poll(&wait, 1, kPollMs);
    session_->service(clock.now(), wait.revents);
  }
  if (answered_) return {};
  const std::string why = session_->reason();
  timeouts_ = session_->next_timeouts(kWaitLimit);
  session_.reset();
  return why;
}

std::string initiator_name(const std::string& file) {
  constexpr std::string_view kKey = "InitiatorName=";
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kKey) && line.size() > kKey.size()) return line.substr(kKey.size());
  }
  return "iqn.2026-01.org.hapair:probe";
}

}  // namespace hapair::drills
