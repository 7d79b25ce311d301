#include "agent/tools/drills/nfs_requests.h"

#include <poll.h>
#include <sys/time.h>

// libnfs.h must come after the headers above.
#include <nfsc/libnfs.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace hapair::drills {
namespace {

// A short timeout, because TCP would resend a lost SYN only after a second.
constexpr int kNfsConnectMs = 50;
constexpr int kNfsAnswerMs = 250;

}  // namespace

NfsRequests::NfsRequests(std::string host, std::string path)
    : host_(std::move(host)), path_(std::move(path)), context_(nullptr, nfs_destroy_context) {}

void NfsRequests::on_answer(int status, nfs_context* /*context*/, void* /*data*/, void* self) {
  static_cast<NfsRequests*>(self)->answer_ = status >= 0         ? ""
                                             : status == -EFAULT ? "no connection"
                                                                 : std::strerror(-status);
}

std::string NfsRequests::wait_for_answer(int queued) {
  if (queued != 0) return "the request could not be sent";
  while (!answer_) {
    const auto events = static_cast<short>(nfs_which_events(context_.get()));
    const bool connecting = (events & POLLIN) == 0;
    pollfd wait{.fd = nfs_get_fd(context_.get()), .events = events, .revents = 0};
    if (::poll(&wait, 1, connecting ? kNfsConnectMs : kNfsAnswerMs) != 1)
      return connecting ? "no connection" : "no answer in time";
    if (nfs_service(context_.get(), wait.revents) < 0) return "the connection ended";
  }
  return *answer_;
}

// NFSv3 keeps no state on the server, so the probe cannot prolong a grace period.
std::string NfsRequests::mount() {
  context_.reset(nfs_init_context());
  if (!context_) return "out of memory";
  nfs_set_autoreconnect(context_.get(), 0);
  answer_.reset();
  return wait_for_answer(nfs_mount_async(context_.get(), host_.c_str(), path_.c_str(), on_answer, this));
}

std::string NfsRequests::once() {
  std::string why = context_ ? "" : mount();
  if (why.empty()) {
    answer_.reset();
    why = wait_for_answer(nfs_statvfs_async(context_.get(), "/", on_answer, this));
  }
  if (!why.empty()) context_.reset();
  return why;
}

}  // namespace hapair::drills
