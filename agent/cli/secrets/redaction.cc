#include "agent/cli/secrets/redaction.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace hapair::cli {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

// "password=x" in a list of options, or "//user:password@" in a URL.
bool holds_secret(const std::string& value) {
  const std::size_t equals = value.rfind('=');
  return (equals != std::string::npos && names_secret(value.substr(0, equals))) ||
         (value.contains("://") && value.contains('@'));
}

void redact_below(nlohmann::json& value, bool secret, bool in_alert, std::vector<std::string>& secrets) {
  if (value.is_primitive()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    if (!secret && !holds_secret(text)) return;
    secrets.push_back(text);
    value = kRedacted;
    return;
  }
  for (const auto& [key, member] : value.items()) {
    const bool command = (key == "program" || key.ends_with("command")) && member.is_array();
    for (std::size_t i = 1; command && i < member.size(); ++i) redact_below(member[i], true, in_alert, secrets);
    if (!command)
      redact_below(member, secret || names_secret(key) || (in_alert && key == "options"), in_alert || key == "alerts",
                   secrets);
  }
}

}  // namespace

bool names_secret(std::string key) {
  std::ranges::transform(key, key.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (key.ends_with("_file")) return false;
  constexpr std::array kWords{"pass",       "pwd",  "secret", "token",     "key",  "community",
                              "credential", "auth", "chap",   "recipient", "users"};
  return std::ranges::any_of(kWords, [&key](const char* word) { return key.contains(word); });
}

std::vector<std::string> redact(nlohmann::json& config) {
  std::vector<std::string> secrets;
  redact_below(config, false, false, secrets);
  // A longer secret may contain a shorter one.
  std::ranges::sort(secrets, std::greater(), &std::string::size);
  return secrets;
}

std::string without_secrets(std::string text, const std::vector<std::string>& secrets) {
  constexpr std::size_t kShortest = 4;  // a shorter value would match ordinary text everywhere
  for (const std::string& secret : secrets) {
    if (secret.size() < kShortest) continue;
    const std::string quoted = nlohmann::json(secret).dump();
    for (const std::string& form : {secret, quoted.substr(1, quoted.size() - 2)}) {
      for (std::size_t at = text.find(form); at != std::string::npos; at = text.find(form, at + kRedacted.size()))
        text.replace(at, form.size(), kRedacted);
    }
  }
  return text;
}

}  // namespace hapair::cli
