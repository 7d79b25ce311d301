#include "agent/os/secrets.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>

namespace hapair::agent {
namespace {

void hide(std::string& text, const std::string& secret) {
  constexpr std::string_view kMask = "[redacted]";
  for (std::size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + kMask.size())) {
    text.replace(at, secret.size(), kMask);
  }
}

}  // namespace

bool names_secret(std::string_view name) {
  std::string key(name);
  std::ranges::transform(key, key.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (key.ends_with("_file")) return false;
  constexpr std::array kWords{"pass",       "pwd",  "secret", "token",     "key",  "community",
                              "credential", "auth", "chap",   "recipient", "users"};
  return std::ranges::any_of(kWords, [&key](const char* word) { return key.contains(word); });
}

bool holds_secret(std::string_view value) {
  const std::size_t equals = value.rfind('=');
  return (equals != std::string_view::npos && names_secret(value.substr(0, equals))) ||
         (value.contains("://") && value.contains('@'));
}

std::vector<std::string> secrets_among(const std::vector<std::pair<std::string, std::string>>& options) {
  constexpr std::size_t kShortest = 4;
  std::vector<std::string> secrets;
  for (const auto& [name, value] : options) {
    if (value.size() >= kShortest && (names_secret(name) || holds_secret(value))) secrets.push_back(value);
  }
  return secrets;
}

ProcessResult without_secrets(ProcessResult result, std::vector<std::string> secrets) {
  // One value may be part of another.
  std::ranges::sort(secrets, std::greater{}, &std::string::size);
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    hide(result.out, secret);
    hide(result.err, secret);
  }
  return result;
}

}  // namespace hapair::agent
