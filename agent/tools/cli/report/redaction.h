// Keeps the configuration's secrets out of a support archive.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace hapair::cli {

// Replaces secret values, and returns the originals. All options of alert agents and all arguments of configured
// programs count as secret, because their meaning is unknown.
std::vector<std::string> redact(nlohmann::json& config);
// Removes those values from other text, such as an agent's error output.
std::string without_secrets(std::string text, const std::vector<std::string>& secrets);

}  // namespace hapair::cli
