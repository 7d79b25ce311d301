// Generates the JSON Schema of a control.proto message as --json prints it (json_of), with that file's comments as
// descriptions. The other schemas are in deploy/schema.
#pragma once

#include <expected>
#include <string>

#include "agent/tools/render/json.h"

namespace hapair::cli {

// `described` is a file from `protoc --include_source_info --descriptor_set_out`, and `message` is a name in it.
std::expected<Json, std::string> message_schema(const std::string& described, const std::string& message,
                                                const std::string& title);

}  // namespace hapair::cli
