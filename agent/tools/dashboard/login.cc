#include "agent/tools/dashboard/login.h"

#include <algorithm>

namespace hapair::dashboard {
namespace {

constexpr Duration kAfterAWrongOne = std::chrono::seconds(1);
constexpr Duration kLongestQueue = std::chrono::seconds(1);
constexpr Duration kSessionIdle = std::chrono::hours(12);
constexpr std::ptrdiff_t kSessionsPerUser = 64;

}  // namespace

Login::Login(const std::vector<std::pair<std::string, std::string>>& users) : users_(users.begin(), users.end()) {
  randombytes_buf(key_.data(), key_.size());
}

Login::Mark Login::mark_of(const std::string& secret) const {
  Mark mark{};
  crypto_generichash(mark.data(), mark.size(), reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
                     key_.data(), key_.size());
  return mark;
}

Login::Answer Login::check(const Credentials& given, const std::string& source, Instant now) {
  const auto user = users_.find(given.name);
  const Mark mark = mark_of(given.name + ":" + given.password);
  const Attempt attempt{source, given.name};
  std::unique_lock lock(mutex_);
  std::erase_if(throttled_until_, [now](const auto& entry) { return entry.second <= now; });
  // Wait for another check of this name, whose result may be a refusal of this attempt too.
  if (!finished_.wait_for(lock, 2 * kLongestQueue, [&] { return !pending_.contains(attempt); }) ||
      throttled_until_.contains(attempt))
    return Answer::busy;
  if (user != users_.end() && known_.contains(mark)) return Answer::known;
  pending_.insert(attempt);
  lock.unlock();
  Answer answer = Answer::busy;
  if (const std::unique_lock turn(checking_, kLongestQueue); turn) {
    // Hash for an unknown name too, so that timing does not reveal which names exist.
    const std::string& hash = (user == users_.end() ? users_.begin() : user)->second;
    const bool right = crypto_pwhash_str_verify(hash.c_str(), given.password.data(), given.password.size()) == 0;
    answer = right && user != users_.end() ? Answer::known : Answer::wrong;
  }
  lock.lock();
  pending_.erase(attempt);
  if (answer == Answer::known) {
    known_.insert(mark);
  } else {
    throttled_until_[attempt] = now + kAfterAWrongOne;
  }
  finished_.notify_all();
  return answer;
}

std::string Login::begin_session(const std::string& user, Instant now) {
  std::array<unsigned char, 24> bytes{};
  randombytes_buf(bytes.data(), bytes.size());
  std::array<char, 2 * bytes.size() + 1> text{};
  std::string token = sodium_bin2hex(text.data(), text.size(), bytes.data(), bytes.size());
  const std::scoped_lock lock(mutex_);
  const auto is_users = [&user](const auto& entry) { return entry.second.user == user; };
  if (std::ranges::count_if(sessions_, is_users) >= kSessionsPerUser) {
    sessions_.erase(std::ranges::min_element(
        sessions_, {}, [&is_users](const auto& entry) { return std::pair(!is_users(entry), entry.second.used); }));
  }
  sessions_[mark_of(token)] = {user, now};
  return token;
}

std::optional<std::string> Login::user_of(const std::string& token, Instant now) {
  const std::scoped_lock lock(mutex_);
  const auto found = sessions_.find(mark_of(token));
  if (found == sessions_.end() || now - found->second.used > kSessionIdle) return std::nullopt;
  found->second.used = now;
  return found->second.user;
}

void Login::end_session(const std::string& token) {
  const std::scoped_lock lock(mutex_);
  sessions_.erase(mark_of(token));
}

}  // namespace hapair::dashboard
