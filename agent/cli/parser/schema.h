// The JSON Schema of what --json prints of a message of control.proto (json_of): the published form of the same fields,
// with the comments of that file as descriptions. The schemas of all other answers are files of deploy/schema.
#pragma once

#include <expected>
#include <string>

#include "agent/render/json.h"

namespace hapair::cli {

// `described`: a file that `protoc --include_source_info --descriptor_set_out` wrote; `message`: a name in that.
std::expected<Json, std::string> message_schema(const std::string& described, const std::string& message,
                                                const std::string& title);

}  // namespace hapair::cli
