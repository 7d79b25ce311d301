// The IDs that hapair gives to new exports. A file handle contains its export's ID, so an ID that no earlier export has
// had keeps old handles from reaching new storage. Pure.
#pragma once

#include <string>
#include <string_view>

namespace hapair::files {

// A number of ten digits that depends on `seed`. A UUID would not work with crossmnt.
std::string export_id_for(const std::string& seed);
// These take a line of `exports`. The first keeps an ID that the line has already.
std::string with_export_id(const std::string& line, const std::string& id);
// Empty if none was generated for it.
std::string generated_export_id(std::string_view line);
std::string without_generated_id(const std::string& line);

}  // namespace hapair::files
