// The clients' SCSI-3 registrations of one LUN, in the text that LIO writes after each change. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::block {

struct Registration {
  std::string initiator;
  std::string session;  // its ISID in hexadecimal; may be empty
  std::uint64_t key = 0;
  unsigned held_type = 0;  // of the reservation; 0 unless it is the holder
  bool all_ports = false;

  bool operator==(const Registration&) const = default;
};
using Registrations = std::vector<Registration>;

// False for a file that LIO has emptied, and not yet written to its end.
bool is_complete(std::string_view file);
// Whether an interrupted write can have left this file. Any other incomplete file was damaged later.
bool is_torn(std::string_view file);
std::expected<Registrations, std::string> parse_registrations(std::string_view file);
// A file with the fields that parse_registrations() reads.
std::string file_of(const Registrations& registrations);
// What LIO keeps when all other initiators are removed. A reservation of all registrants passes to one that is left.
Registrations only_those_of(const std::vector<std::string>& initiators, const Registrations& registrations);
// What LIO's attribute res_aptpl_metadata takes.
std::string metadata_of(const Registration& registration, const std::string& target, std::uint32_t lun);

}  // namespace hapair::block
