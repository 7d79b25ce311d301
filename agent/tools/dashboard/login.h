// Checks names and passwords against the configuration's Argon2 hashes, and keeps the browsers' sessions. Thread-safe.
//
// A check takes 0.1 s of a processor and 64 MiB, so only one runs at a time, and a password that was right is then
// recognized by a keyed hash. After a wrong password, that name is refused from that address for a second. This
// includes recognized passwords, because a guess against them would otherwise cost nothing. A session is never refused
// for it.
#pragma once

#include <sodium.h>

#include <array>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::dashboard {

struct Credentials {
  std::string name;
  std::string password;
};

class Login {
 public:
  enum class Answer : std::uint8_t {
    known,
    wrong,
    busy,  // nothing was checked; try again
  };

  explicit Login(const std::vector<std::pair<std::string, std::string>>& users);
  [[nodiscard]] bool needed() const { return !users_.empty(); }
  [[nodiscard]] bool has_user(const std::string& name) const { return users_.contains(name); }
  // `source` is the client's address.
  Answer check(const Credentials& given, const std::string& source, Instant now);

  // Returns the token. A session ends with this program, or when it is not used for 12 hours.
  std::string begin_session(const std::string& user, Instant now);
  std::optional<std::string> user_of(const std::string& token, Instant now);
  void end_session(const std::string& token);

 private:
  using Mark = std::array<std::uint8_t, crypto_generichash_BYTES>;
  using Attempt = std::pair<std::string, std::string>;  // the source and the name
  struct Session {
    std::string user;
    Instant used;
  };
  [[nodiscard]] Mark mark_of(const std::string& secret) const;

  const std::map<std::string, std::string> users_;
  std::array<std::uint8_t, crypto_generichash_KEYBYTES> key_{};  // random for each run
  std::timed_mutex checking_;
  std::mutex mutex_;  // guards the members below; not held during a check
  std::set<Mark> known_;
  std::set<Attempt> pending_;
  std::condition_variable finished_;
  std::map<Attempt, Instant> throttled_until_;
  std::map<Mark, Session> sessions_;
};

}  // namespace hapair::dashboard
