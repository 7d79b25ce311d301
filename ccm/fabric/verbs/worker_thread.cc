#include "ccm/fabric/verbs/worker_thread.h"

#include <malloc.h>

#include <cstddef>

#include "ccm/base/check.h"

namespace hapair::ccm::verbs {
namespace {

constexpr std::size_t kStackBytes = std::size_t{256} * 1024;  // ccmd locks its memory, and a default stack is 8 MiB

// Installs an empty handler, so that kInterrupt makes a blocked system call return.
void catch_interrupts() {
  struct sigaction action{};
  action.sa_handler = [](int) {};
  (void)::sigaction(kInterrupt, &action, nullptr);
}

// librdmacm 44 sorts its devices by the difference of their addresses, cut to an int. If devices are allocated in
// different malloc arenas, it can lose a device or deadlock, so use one arena.
void share_one_heap() { (void)::mallopt(M_ARENA_MAX, 1); }

}  // namespace

pthread_t start_worker_thread(void* (*run)(void*), void* argument) {
  pthread_attr_t attributes;
  HAPAIR_CHECK(::pthread_attr_init(&attributes) == 0, "attributes of a thread");
  (void)::pthread_attr_setstacksize(&attributes, kStackBytes);
  catch_interrupts();
  share_one_heap();
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::sigdelset(&all, kInterrupt);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread{};
  const int error = ::pthread_create(&thread, &attributes, run, argument);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_attr_destroy(&attributes);
  HAPAIR_CHECK(error == 0, "a thread for calls that may block");
  return thread;
}

}  // namespace hapair::ccm::verbs
