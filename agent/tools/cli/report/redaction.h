// Keeps the configuration's secrets out of a support archive.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace hapair::cli {

// `config` is an object of configurations. Replaces every value that is not known to be harmless, and returns those
// that other text must not contain.
std::vector<std::string> redact(nlohmann::json& config);
// Removes those values from other text, such as an agent's error output.
std::string without_secrets(std::string text, const std::vector<std::string>& secrets);

}  // namespace hapair::cli
