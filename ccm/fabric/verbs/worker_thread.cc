#include "ccm/fabric/verbs/worker_thread.h"

#include <malloc.h>

#include "ccm/base/check.h"
#include "ccm/base/small_thread.h"

namespace hapair::ccm::verbs {
namespace {

// Installs an empty handler unless there is one, so that kInterrupt makes a blocked system call return.
void catch_interrupts() {
  struct sigaction action{};
  (void)::sigaction(kInterrupt, nullptr, &action);
  if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN) return;
  action = {};
  action.sa_handler = [](int) {};
  (void)::sigaction(kInterrupt, &action, nullptr);
}

}  // namespace

void share_one_heap() { (void)::mallopt(M_ARENA_MAX, 1); }

pthread_t start_worker_thread(void* (*run)(void*), void* argument) {
  catch_interrupts();
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::sigdelset(&all, kInterrupt);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const auto thread = start_small_thread(run, argument);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  HAPAIR_CHECK(thread.has_value(), "a thread for calls that may block");
  return *thread;
}

}  // namespace hapair::ccm::verbs
