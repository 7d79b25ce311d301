// Starts helper threads, which have a small stack and receive no signal but kInterrupt.
#pragma once

#include <pthread.h>

#include <csignal>

namespace hapair::ccm::verbs {

// Few programs use it, which matters in a consumer's process.
inline constexpr int kInterrupt = SIGURG;

pthread_t start_worker_thread(void* (*run)(void*), void* argument);

// librdmacm 44 sorts its devices by the difference of their addresses, cut to an int. If devices are allocated in
// different malloc arenas, it can lose a device or deadlock. This makes the process use one arena.
void share_one_heap();

}  // namespace hapair::ccm::verbs
