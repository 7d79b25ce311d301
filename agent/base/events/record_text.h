// An event's external forms: a JSON line for files and the command line, and structured fields for the journal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/core/model/model.h"

namespace hapair::agent {

struct LoggedRecord {
  Record record;
  std::int64_t wall_us = 0;  // microseconds since 1970, for display
  BootId boot_id{};          // the boot whose clock `record.when` uses; unknown if an older version wrote it
  std::uint64_t number = 0;  // RecordEntry.number (control.proto); not in the JSON line
  bool operator==(const LoggedRecord& other) const { return json_line() == other.json_line(); }

  // {"when_ns","wall_us","boot_id","severity","kind","pool","decision","text","fields":{}} without a line end. Valid
  // UTF-8.
  [[nodiscard]] std::string json_line() const;
  // Empty if the line is not such an object.
  static std::optional<LoggedRecord> from_json_line(std::string_view line);
};

// "NAME=value" fields of sd_journal_sendv(3): MESSAGE, PRIORITY, MESSAGE_ID, SYSLOG_IDENTIFIER, HAPAIR_*.
std::vector<std::string> journal_fields(const LoggedRecord& record, const NodeName& node);

// A kind's 128-bit ID, as 32 hexadecimal digits. It is the same in every version, for `journalctl MESSAGE_ID=...`.
std::string message_id_of(std::string_view kind);

}  // namespace hapair::agent
