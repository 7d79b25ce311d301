#include "agent/base/os/secrets.h"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

void hide(std::string& text, const std::string& secret) {
  constexpr std::string_view kMask = "[redacted]";
  for (std::size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + kMask.size())) {
    text.replace(at, secret.size(), kMask);
  }
}

// The values of the secret options in a list such as "user=a,password=b", and the password of a URL.
void add_parts(std::string_view value, std::vector<std::string>& secrets) {
  std::string list(value);
  std::ranges::replace_if(list, [](char c) { return std::string_view("; &?").contains(c); }, ',');
  for (const auto part : std::views::split(list, ',')) {
    const std::string_view option(part.begin(), part.end());
    const std::size_t equals = option.find('=');
    if (equals != std::string_view::npos && names_secret(option.substr(0, equals)))
      secrets.emplace_back(option.substr(equals + 1));
  }
  const std::size_t scheme = value.find("://");
  if (scheme == std::string_view::npos) return;
  const std::size_t colon = value.find(':', scheme + 1);
  const std::size_t at = value.rfind('@');
  if (at != std::string_view::npos && colon < at) secrets.emplace_back(value.substr(colon + 1, at - colon - 1));
}

}  // namespace

bool names_secret(std::string_view name) {
  const std::string key = in_lower_case(std::string(name));
  if (key.ends_with("_file")) return false;
  constexpr std::array kWords{"pass", "pwd",  "secret",    "token", "key", "community", "credential",
                              "auth", "chap", "recipient", "users", "_kg", "-kg"};
  return std::ranges::any_of(kWords, [&key](const char* word) { return key.contains(word); });
}

bool names_password(std::string_view name) {
  const std::string key = in_lower_case(std::string(name));
  return std::ranges::any_of(
      std::array{"password", "passwd", "secret", "token", "community", "_kg", "-kg", "secret_key", "api_key", "apikey"},
      [&key](const char* word) { return key.ends_with(word); });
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
    if (names_secret(name) || holds_secret(value)) secrets.push_back(value);
    add_parts(value, secrets);
  }
  std::erase_if(secrets, [](const std::string& secret) { return secret.size() < kShortest; });
  return secrets;
}

std::vector<std::string> secrets_in_command(const std::vector<std::string>& argv) {
  std::vector<std::pair<std::string, std::string>> options;
  for (std::size_t i = 1; i < argv.size(); ++i) {
    const std::string& before = argv[i - 1];
    const bool is_value = before.starts_with('-') && !before.contains('=');
    options.emplace_back(is_value ? before : "", argv[i]);
  }
  return secrets_among(options);
}

ProcessResult without_secrets(ProcessResult result, std::vector<std::string> secrets) {
  // Hide the longest first, because one secret may contain another.
  std::ranges::sort(secrets, std::greater{}, &std::string::size);
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    hide(result.out, secret);
    hide(result.err, secret);
  }
  return result;
}

}  // namespace hapair::agent
