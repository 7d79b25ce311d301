// The tables of state_dir/history.db. Every call can wait for the disk.
//
// Old rows are removed by count and size, never by age, so a wrong clock cannot erase the history.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/history/link_meter.h"
#include "agent/history/sql_connection.h"
#include "proto/history.pb.h"

namespace hapair::history {

struct LinkSample {
  std::string link;
  std::int64_t time_s = 0;  // since 1970
  LinkReading reading;
  std::uint64_t lost = 0;
};

struct Batch {
  std::vector<LinkSample> samples{};
  std::vector<v1::Span> spans{};  // each replaces the one with the same pool and beginning
  std::vector<control::v1::RecordEntry> events{};
  bool replays_events = false;  // those up to the newest stored event are skipped
};

class Database {
 public:
  // Creates the file if it is missing.
  static std::expected<Database, SqlError> open(const std::string& path);

  // Writes all or nothing.
  std::expected<void, SqlError> write(const Batch& batch);
  std::expected<v1::NodeHistory, SqlError> read(const v1::Query& query, std::int64_t now_us);

 private:
  explicit Database(const std::string& path) : sql_(path) {}
  void write_events(const Batch& batch);
  void trim();
  void read_spans(const v1::Query& query, v1::NodeHistory& history);
  void read_links(const v1::Query& query, std::int64_t now_us, v1::NodeHistory& history);
  void read_events(const v1::Query& query, v1::NodeHistory& history);

  SqlConnection sql_;
  std::size_t rows_until_trim_ = 0;
};

}  // namespace hapair::history
