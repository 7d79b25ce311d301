#include "agent/types/drbd/handler_calls.h"

#include <fcntl.h>
#include <unistd.h>
#include <cerrno>
#include <chrono>
#include <string_view>
#include "agent/base/os/folders.h"

namespace hapair::agent {
namespace {

constexpr Duration kAnnouncementWait = std::chrono::seconds(1);

// DRBD resumes writes only after the statuses 4 and 7.
std::string_view exit_status_of(HoldAnswer answer) {
  return answer == HoldAnswer::partner_outdated ? "4\n" : answer == HoldAnswer::partner_off ? "7\n" : "1\n";
}

}  // namespace

// A handler may end before its pipe was seen.
void HandlerCalls::on_ended() {
  if (taken_ > 0) {
    --taken_;
  } else if (announced_ > 0) {
    --announced_;
  }
}

bool HandlerCalls::scan(Instant now) {
  std::map<std::string, Fd> waiting;
  bool unannounced = false;
  bool postponed = false;
  for (const std::string& name : names_in(folder_)) {
    const std::string path = folder_ + "/" + name;
    if (!name.starts_with(prefix_) || name.find('.', prefix_.size()) != std::string::npos) continue;
    Fd pipe(::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
    if (!pipe.valid() && errno == ENXIO) ::unlink(path.c_str());  // its handler was killed
    if (!pipe.valid()) continue;
    if (!pipes_.contains(name)) {
      if (announced_ > 0) {
        --announced_;
        ++taken_;
      } else if (now < unannounced_since_.value_or(now) + kAnnouncementWait) {
        postponed = true;
        continue;
      } else {
        unannounced = true;
      }
      ++number_;
    }
    waiting.emplace(name, std::move(pipe));
  }
  unannounced_since_ = postponed ? std::optional(unannounced_since_.value_or(now)) : std::nullopt;
  pipes_ = std::move(waiting);
  return unannounced;
}

// A handler that has ended meanwhile needs no answer.
void HandlerCalls::answer(std::uint64_t number, HoldAnswer answer) {
  if (number != number_) return;
  const std::string_view status = exit_status_of(answer);
  for (const auto& [name, pipe] : pipes_) {
    [[maybe_unused]] const ssize_t written = ::write(pipe.get(), status.data(), status.size());
  }
}

}  // namespace hapair::agent
