#include "ccm/config/keys.h"

#include <algorithm>
#include <string>

#include "ccm/base/check.h"

namespace hapair::ccm {

namespace {

constexpr KeyDefinition kKeys[] = {
#include "key_table.inc"
};

}  // namespace

const KeyDefinition* find_definition(std::string_view path) {
  std::string general;
  for (const char c : path) {
    if (c == ']' || !general.ends_with('[')) general += c;
  }
  const auto* const found = std::ranges::find(kKeys, general, &KeyDefinition::path);
  return found == std::end(kKeys) ? nullptr : found;
}

const KeyDefinition& definition_of(std::string_view path) {
  const KeyDefinition* found = find_definition(path);
  HAPAIR_CHECK(found != nullptr, "a key that the parser reads is missing from the schema");
  return *found;
}

}  // namespace hapair::ccm
