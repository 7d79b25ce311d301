// Checks names and passwords against the configuration's Argon2 hashes. A check takes 0.1 s of a processor and 64 MiB,
// so only one runs at a time, and a login that was right is then recognized by a keyed hash.
//
// After a wrong login, all logins from that address are refused for a second. This includes cached logins, because a
// guess against the cache would otherwise cost nothing.
#pragma once

#include <sodium.h>

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::dashboard {

class Login {
 public:
  enum class Answer : std::uint8_t {
    known,
    missing,  // the request has no credentials
    wrong,
    busy,  // nothing was checked; try again
  };
  struct Result {
    Answer answer = Answer::missing;
    std::string user;  // empty unless it is a configured name
  };

  explicit Login(std::vector<std::pair<std::string, std::string>> users);
  [[nodiscard]] bool needed() const { return !users_.empty(); }
  // `authorization` is the header's value, and `source` the client's address. Thread-safe.
  Result check(std::string_view authorization, const std::string& source, Instant now);

  // The hash for "dashboard.users"; empty if there is not enough memory.
  static std::string hash_of(const std::string& password);

 private:
  using Mark = std::array<std::uint8_t, crypto_generichash_BYTES>;

  std::vector<std::pair<std::string, std::string>> users_;
  std::array<std::uint8_t, crypto_generichash_KEYBYTES> key_{};  // random for each run
  std::mutex mutex_;                                             // guards the members below; not held during a check
  std::map<Mark, std::string> known_;
  std::map<std::string, Instant> throttled_until_;  // by source
  bool checking_ = false;
};

}  // namespace hapair::dashboard
