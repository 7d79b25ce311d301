// Recognizes secrets among a program's options, and keeps them out of its output.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/base/os/process.h"

namespace hapair::agent {

// Whether a key or option with this name may hold a secret.
bool names_secret(std::string_view name);
// Whether it is certain to hold one.
bool names_password(std::string_view name);
// Whether the value contains a secret, such as "password=x" in a list of options or "//user:password@" in a URL.
bool holds_secret(std::string_view value);
// The values that are secret by their name or form, except those so short that they would match ordinary text.
std::vector<std::string> secrets_among(const std::vector<std::pair<std::string, std::string>>& options);
// Like secrets_among(), for the arguments "--password x" and "--password=x".
std::vector<std::string> secrets_in_command(const std::vector<std::string>& argv);

ProcessResult without_secrets(ProcessResult result, std::vector<std::string> secrets);

}  // namespace hapair::agent
