// Write locks on open file descriptions (fcntl(2), F_OFD_SETLK). They end with the process, however it ends, and also
// conflict within one process.
#pragma once

#include <fcntl.h>

#include "ccm/base/fd.h"

namespace hapair::ccm {

inline struct flock whole_file() {
  struct flock lock{};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

// Returns false, with errno EAGAIN, if the file is already locked.
inline bool lock_whole(const Fd& fd) {
  struct flock lock = whole_file();
  return ::fcntl(fd.get(), F_OFD_SETLK, &lock) == 0;
}

inline bool locked_by_another(const Fd& fd) {
  struct flock lock = whole_file();
  return ::fcntl(fd.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace hapair::ccm
