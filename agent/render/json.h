// Converts hapaird's replies to JSON. Unlike in Protobuf's own JSON, 64-bit numbers stay numbers, fields keep their
// proto names, and none is omitted.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "proto/control.pb.h"

namespace hapair::cli {

using Json = nlohmann::ordered_json;

// Such a field becomes an object.
bool lists_named_counts(const google::protobuf::FieldDescriptor& field);
// A message without a value is null.
Json json_of(const google::protobuf::Message& message);
// As in state_dir/records.jsonl: fields are an object.
Json json_of(const control::v1::RecordEntry& record);
// One line, with its newline.
std::string line_of(const Json& json);

}  // namespace hapair::cli
