#include "agent/tools/dashboard/login.h"

#include <algorithm>

#include "agent/tools/dashboard/access.h"

namespace hapair::dashboard {
namespace {

constexpr std::size_t kMostKnown = 256;
constexpr Duration kAfterAWrongOne = std::chrono::seconds(1);

}  // namespace

Login::Login(std::vector<std::pair<std::string, std::string>> users) : users_(std::move(users)) {
  randombytes_buf(key_.data(), key_.size());
}

Login::Result Login::check(std::string_view authorization, const std::string& source, Instant now) {
  const auto given = credentials_of(authorization);
  if (!given) return {};
  Mark mark{};
  crypto_generichash(mark.data(), mark.size(), reinterpret_cast<const unsigned char*>(authorization.data()),
                     authorization.size(), key_.data(), key_.size());
  {
    const std::scoped_lock lock(mutex_);
    std::erase_if(throttled_until_, [now](const auto& entry) { return entry.second <= now; });
    if (throttled_until_.contains(source)) return {Answer::busy, {}};
    if (const auto it = known_.find(mark); it != known_.end()) return {Answer::known, it->second};
    if (checking_) {
      throttled_until_[source] = now + kAfterAWrongOne;  // this answer reveals that the guess is not cached
      return {Answer::busy, {}};
    }
    checking_ = true;
  }
  const auto& [name, password] = *given;
  const auto user = std::ranges::find(users_, name, &std::pair<std::string, std::string>::first);
  // Hash for an unknown name too, so that timing does not reveal which names exist.
  const std::string& hash = user == users_.end() ? users_.front().second : user->second;
  const bool right = crypto_pwhash_str_verify(hash.c_str(), password.data(), password.size()) == 0;
  const std::scoped_lock lock(mutex_);
  checking_ = false;
  if (!right || user == users_.end()) {
    throttled_until_[source] = now + kAfterAWrongOne;
    return {Answer::wrong, user == users_.end() ? "" : name};
  }
  if (known_.size() >= kMostKnown) known_.clear();
  known_[mark] = name;
  return {Answer::known, name};
}

std::string Login::hash_of(const std::string& password) {
  std::array<char, crypto_pwhash_STRBYTES> hash{};
  const int made = crypto_pwhash_str(hash.data(), password.data(), password.size(), crypto_pwhash_OPSLIMIT_INTERACTIVE,
                                     crypto_pwhash_MEMLIMIT_INTERACTIVE);
  return made == 0 ? hash.data() : "";
}

}  // namespace hapair::dashboard
