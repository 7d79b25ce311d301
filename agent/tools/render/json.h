// Converts hapaird's replies to JSON. Unlike in Protobuf's own JSON, 64-bit numbers stay numbers, fields keep their
// proto names, and none is omitted.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "proto/control.pb.h"

namespace hapair::cli {

using Json = nlohmann::ordered_json;

// True for a list of NamedCount, which is printed as a JSON object that maps names to counts.
bool lists_named_counts(const google::protobuf::FieldDescriptor& field);
// An unset message field or optional field becomes null.
Json json_of(const google::protobuf::Message& message);
// Uses the format of state_dir/records.jsonl, in which the event's fields are a JSON object.
Json json_of(const control::v1::RecordEntry& record);
// One line, with its newline.
std::string line_of(const Json& json);

}  // namespace hapair::cli
