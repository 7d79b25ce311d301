// Starts a thread with a small stack, because ccmd locks its memory and a default stack is 8 MiB.
#pragma once

#include <pthread.h>

#include <cerrno>
#include <cstddef>
#include <expected>
#include <string>

#include "ccm/base/fd.h"

namespace hapair {

inline std::expected<pthread_t, std::string> start_small_thread(void* (*run)(void*), void* argument) {
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  (void)::pthread_attr_setstacksize(&attributes, std::size_t{256} * 1024);
  pthread_t thread{};
  const int error = ::pthread_create(&thread, &attributes, run, argument);
  ::pthread_attr_destroy(&attributes);
  if (error == 0) return thread;
  errno = error;
  return std::unexpected(errno_text("pthread_create"));
}

}  // namespace hapair
