#include "agent/tools/cli/parser/schema.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <fstream>
#include <sstream>
#include <vector>

#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// Returns a message's or field's comment from the .proto file, as one line.
template <class Described>
std::string comment_of(const Described& described) {
  google::protobuf::SourceLocation location;
  if (!described.GetSourceLocation(&location)) return {};
  std::istringstream words(location.leading_comments + " " + location.trailing_comments);
  std::string out;
  for (std::string word; words >> word;) append_item(out, word, " ");
  return out;
}

Json value_schema(const FieldDescriptor& field) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_INT64:
      return {{"type", "integer"}};
    case FieldDescriptor::CPPTYPE_UINT32:
    case FieldDescriptor::CPPTYPE_UINT64:
      return {{"type", "integer"}, {"minimum", 0}};
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return {{"type", "number"}};
    case FieldDescriptor::CPPTYPE_BOOL:
      return {{"type", "boolean"}};
    case FieldDescriptor::CPPTYPE_STRING:
    case FieldDescriptor::CPPTYPE_ENUM:
      return {{"type", "string"}};
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return {{"$ref", "#/$defs/" + field.message_type()->name()}};
  }
  return true;
}

Json field_schema(const FieldDescriptor& field) {
  Json schema = value_schema(field);
  if (lists_named_counts(field)) {
    schema = {{"type", "object"}, {"additionalProperties", {{"type", "integer"}, {"minimum", 0}}}};
  } else if (field.is_repeated()) {
    schema = {{"type", "array"}, {"items", std::move(schema)}};
  } else if (field.has_presence()) {
    schema = {{"anyOf", Json::array({std::move(schema), Json{{"type", "null"}}})}};
  }
  if (std::string comment = comment_of(field); !comment.empty()) schema["description"] = std::move(comment);
  return schema;
}

// Defines `message` and all messages that it contains.
void define(const Descriptor& message, Json& definitions) {
  if (definitions.contains(message.name())) return;
  Json& schema = definitions[message.name()];
  schema["type"] = "object";
  if (std::string comment = comment_of(message); !comment.empty()) schema["description"] = std::move(comment);
  schema["required"] = Json::array();
  schema["properties"] = Json::object();
  std::vector<const Descriptor*> inner;
  for (int i = 0; i < message.field_count(); ++i) {
    const FieldDescriptor& field = *message.field(i);
    schema["required"].push_back(field.name());
    schema["properties"][field.name()] = field_schema(field);
    if (field.message_type() != nullptr && !lists_named_counts(field)) inner.push_back(field.message_type());
  }
  for (const Descriptor* each : inner) define(*each, definitions);
}

}  // namespace

std::expected<Json, std::string> message_schema(const std::string& described, const std::string& message,
                                                const std::string& title) {
  google::protobuf::FileDescriptorSet files;
  std::ifstream in(described, std::ios::binary);
  if (!files.ParseFromIstream(&in)) return std::unexpected(described + ": not what protoc writes");
  google::protobuf::DescriptorPool pool;
  const Descriptor* found = nullptr;
  for (const auto& file : files.file()) {
    const auto* built = pool.BuildFile(file);
    if (built != nullptr && found == nullptr) found = built->FindMessageTypeByName(message);
  }
  if (found == nullptr) return std::unexpected(described + ": has no message " + message);
  Json definitions = Json::object();
  define(*found, definitions);
  return Json{{"$schema", "https://json-schema.org/draft/2020-12/schema"},
              {"title", title},
              {"anyOf", Json::array({Json{{"$ref", "#/$defs/" + message}}, Json{{"$ref", "error.schema.json"}}})},
              {"$defs", std::move(definitions)}};
}

}  // namespace hapair::cli
