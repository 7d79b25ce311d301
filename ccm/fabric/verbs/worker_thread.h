// Starts helper threads, which have a small stack and receive no signal but kInterrupt.
#pragma once

#include <pthread.h>

#include <csignal>

namespace hapair::ccm::verbs {

inline constexpr int kInterrupt = SIGUSR2;

pthread_t start_worker_thread(void* (*run)(void*), void* argument);

}  // namespace hapair::ccm::verbs
