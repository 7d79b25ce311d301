// Preloaded into drbdadm, which passes a link's secret to drbdsetup on a command line that every account can read.
// drbdsetup takes it in no other way. So the argument travels in the environment, which only root can read, and the
// next program gets it back in its own memory before main() runs.
#include <unistd.h>

#include <cstdlib>
#include <cstring>

namespace {

constexpr const char* kVariable = "HAPAIR_DRBD_SECRET";
constexpr const char* kOption = "--shared-secret=";

// glibc passes the arguments of main() to a constructor.
__attribute__((constructor)) void restore_secret(int count, char** words) {
  char* secret = std::getenv(kVariable);  // NOLINT(concurrency-mt-unsafe): there is no thread yet
  for (int i = 1; secret != nullptr && i < count; ++i) {
    if (std::strcmp(words[i], kOption) == 0) words[i] = secret;
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int execvp(const char* file, char* const words[]) noexcept {
  for (char* const* word = words; *word != nullptr; ++word) {
    if (std::strncmp(*word, kOption, std::strlen(kOption)) != 0) continue;
    if (::setenv(kVariable, *word, 1) != 0) return -1;  // NOLINT(concurrency-mt-unsafe): drbdadm has one thread
    (*word)[std::strlen(kOption)] = '\0';
  }
  return ::execvpe(file, words, environ);
}
