#include "agent/tools/cli/report/redaction.h"

#include <algorithm>

#include "agent/base/os/secrets.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

void redact_below(nlohmann::json& value, bool secret, bool in_alert, std::vector<std::string>& secrets) {
  if (value.is_primitive()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    if (!secret && !agent::holds_secret(text)) return;
    secrets.push_back(text);
    value = kRedacted;
    return;
  }
  for (const auto& [key, member] : value.items()) {
    const bool command = (key == "program" || key.ends_with("command")) && member.is_array();
    for (std::size_t i = 1; command && i < member.size(); ++i) redact_below(member[i], true, in_alert, secrets);
    if (!command)
      redact_below(member, secret || agent::names_secret(key) || (in_alert && key == "options"),
                   in_alert || key == "alerts", secrets);
  }
}

}  // namespace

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
