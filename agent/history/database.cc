#include "agent/history/database.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <map>

#include "ccm/base/fd.h"

namespace hapair::history {
namespace {

constexpr std::int64_t kVersion = 1;
constexpr std::int64_t kSecondUs = 1'000'000;

// Each sample is added to one row of each tier.
struct Tier {
  std::int64_t step_s;
  std::int64_t rows;  // for each link
};
constexpr std::array<Tier, 3> kTiers{{{1, 3900}, {30, 8L * 2880}, {600, 91L * 144}}};

constexpr std::int64_t kMostSpans = 40'000;
constexpr std::int64_t kMostPages = 10'500;  // of 4 KiB; beyond that, the oldest events are removed
constexpr std::size_t kRowsBetweenTrims = 2000;
constexpr std::int64_t kMostEvents = 4096;  // in one answer
constexpr std::int64_t kMostPoints = 2000;
constexpr std::int64_t kLatestUs = std::int64_t{1} << 60;

// An exclusive lock needs no shared memory, which could fault on a full disk. Only a checkpoint syncs, so a power loss
// takes the last half minute at most, and never damages the file.
constexpr std::array kSettings{"PRAGMA locking_mode = EXCLUSIVE", "PRAGMA page_size = 4096",
                               "PRAGMA journal_mode = WAL",       "PRAGMA synchronous = NORMAL",
                               "PRAGMA wal_autocheckpoint = 250", "PRAGMA journal_size_limit = 2000000",
                               "PRAGMA temp_store = MEMORY",      "PRAGMA max_page_count = 11500"};

constexpr std::array kSchema{
    "BEGIN",
    "CREATE TABLE links (step_s INTEGER, time_s INTEGER, link TEXT, trips INTEGER, sum_ns INTEGER, max_ns INTEGER,"
    " lost INTEGER, silence_ms INTEGER, PRIMARY KEY (step_s, time_s, link)) WITHOUT ROWID",
    "CREATE TABLE spans (from_us INTEGER, pool TEXT, to_us INTEGER, span BLOB, PRIMARY KEY (from_us, pool))"
    " WITHOUT ROWID",
    "CREATE TABLE events (id INTEGER PRIMARY KEY, wall_us INTEGER, decision INTEGER, severity TEXT, kind TEXT,"
    " pool TEXT, text TEXT, rest BLOB)",
    "CREATE INDEX events_by_time ON events (wall_us)",
    "PRAGMA user_version = 1",
    "COMMIT"};

// A time of the query on this node's clock. The limits keep a client's numbers from overflowing.
std::int64_t ahead_us(const v1::Query& query) { return std::clamp(query.ahead_us(), -kLatestUs, kLatestUs); }
std::int64_t own_time(const v1::Query& query, std::int64_t wall_us) {
  return std::clamp(wall_us, std::int64_t{0}, kLatestUs) + ahead_us(query);
}

// The pattern of LIKE that matches any text with this part. No event is longer than the limit.
std::string pattern_for(const std::string& part) {
  constexpr std::size_t kLongestPart = 5000;
  std::string pattern = "%";
  for (const char c : part.substr(0, kLongestPart))
    pattern += (c == '%' || c == '_' || c == '!' ? "!" : "") + std::string(1, c);
  return pattern + "%";
}

}  // namespace

std::expected<Database, SqlError> Database::open(const std::string& path) {
  if (!Fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)).valid())
    return std::unexpected(SqlError{errno_text("it cannot be opened")});
  Database database(path);
  for (const char* setting : kSettings) database.sql_.run(setting);
  const std::int64_t version = database.sql_.number("PRAGMA user_version");
  if (version > kVersion) return std::unexpected(SqlError{"a later release has written it"});
  if (version == 0) std::ranges::for_each(kSchema, [&database](const char* step) { database.sql_.run(step); });
  if (auto error = database.sql_.take_error()) return std::unexpected(std::move(*error));
  return database;
}

std::expected<void, SqlError> Database::write(const Batch& batch) {
  sql_.run("BEGIN");
  for (const auto& [link, time_s, reading, lost] : batch.samples) {
    for (const Tier& tier : kTiers) {
      sql_.run(
          "INSERT INTO links VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET trips = trips + excluded.trips,"
          " sum_ns = sum_ns + excluded.sum_ns, max_ns = max(max_ns, excluded.max_ns), lost = lost + excluded.lost,"
          " silence_ms = max(silence_ms, excluded.silence_ms)",
          {tier.step_s, time_s - time_s % tier.step_s, link, std::int64_t{reading.trips}, reading.trip_sum.count(),
           reading.longest_trip.count(), static_cast<std::int64_t>(lost),
           reading.silence / std::chrono::milliseconds(1)});
    }
  }
  for (const v1::Span& span : batch.spans) {
    sql_.run("REPLACE INTO spans VALUES (?, ?, ?, ?)",
             {span.from_wall_us(), span.pool(), span.to_wall_us(), Blob{span.SerializeAsString()}});
  }
  write_events(batch);
  const std::size_t rows = batch.samples.size() + batch.spans.size();
  if (rows >= rows_until_trim_) trim();
  rows_until_trim_ = rows >= rows_until_trim_ ? kRowsBetweenTrims : rows_until_trim_ - rows;
  sql_.run("COMMIT");
  if (auto error = sql_.take_error()) return std::unexpected(std::move(*error));
  return {};
}

void Database::write_events(const Batch& batch) {
  const std::int64_t newest_us =
      batch.replays_events ? sql_.number("SELECT wall_us FROM events ORDER BY id DESC LIMIT 1") : -kLatestUs;
  const auto make_room = [this] {
    while (sql_.number("PRAGMA page_count") - sql_.number("PRAGMA freelist_count") > kMostPages &&
           sql_.number("SELECT EXISTS (SELECT 1 FROM events)") != 0)
      sql_.run("DELETE FROM events WHERE id < (SELECT min(id) FROM events) + 200");
  };
  make_room();
  for (std::size_t written = 0; const control::v1::RecordEntry& event : batch.events) {
    if (event.wall_us() <= newest_us) continue;
    control::v1::RecordEntry rest = event;
    rest.clear_text();
    rest.clear_number();
    sql_.run("INSERT INTO events VALUES (NULL, ?, ?, ?, ?, ?, ?, ?)",
             {event.wall_us(), static_cast<std::int64_t>(event.decision()), event.severity(), event.kind(),
              event.pool(), event.text(), Blob{rest.SerializeAsString()}});
    if (++written % 100 == 0) make_room();
  }
}

// With DISTINCT, SQLite 3.40 gives a subquery a value even if its OFFSET skips every row.
void Database::trim() {
  for (const Tier& tier : kTiers) {
    sql_.run(
        "DELETE FROM links WHERE step_s = ?1 AND time_s <= (SELECT time_s FROM links WHERE step_s = ?1"
        " GROUP BY time_s ORDER BY time_s DESC LIMIT 1 OFFSET ?2)",
        {tier.step_s, tier.rows});
  }
  if (sql_.number("SELECT count(*) FROM spans") <= kMostSpans) return;
  sql_.run("DELETE FROM spans WHERE to_us <= (SELECT to_us FROM spans ORDER BY to_us DESC LIMIT 1 OFFSET ?)",
           {kMostSpans});
}

std::expected<v1::NodeHistory, SqlError> Database::read(const v1::Query& query, std::int64_t now_us) {
  v1::NodeHistory history;
  if (query.spans()) read_spans(query, history);
  if (query.link_points() != 0) read_links(query, now_us, history);
  if (query.has_events()) read_events(query, history);
  if (auto error = sql_.take_error()) return std::unexpected(std::move(*error));
  return history;
}

void Database::read_spans(const v1::Query& query, v1::NodeHistory& history) {
  sql_.run("SELECT span FROM spans WHERE to_us >= ?", {own_time(query, query.from_wall_us())}, [&](const SqlRow& row) {
    v1::Span span;
    if (!span.ParseFromString(row.bytes(0))) return;
    span.set_from_wall_us(span.from_wall_us() - ahead_us(query));
    span.set_to_wall_us(span.to_wall_us() - ahead_us(query));
    *history.add_spans() = std::move(span);
  });
}

// Reads the coarsest tier that has enough points, or the finest that reaches back far enough.
void Database::read_links(const v1::Query& query, std::int64_t now_us, v1::NodeHistory& history) {
  const std::int64_t from_s = own_time(query, query.from_wall_us()) / kSecondUs;
  const std::int64_t to_s = own_time(query, query.to_wall_us()) / kSecondUs;
  const std::int64_t wanted_s = (to_s - from_s) / std::min<std::int64_t>(query.link_points(), kMostPoints);
  const Tier* tier = kTiers.begin();
  while (tier != &kTiers.back() &&
         ((tier + 1)->step_s <= wanted_s || from_s < now_us / kSecondUs - tier->step_s * tier->rows))
    ++tier;
  const std::int64_t step_s = std::max<std::int64_t>(wanted_s / tier->step_s, 1) * tier->step_s;

  struct Point {
    std::int64_t trips = 0;
    std::int64_t sum_ns = 0;
    std::int64_t max_ns = 0;
    std::int64_t lost = 0;
    std::int64_t silence_ms = 0;
  };
  // This is several times as fast as GROUP BY, which sorts all rows.
  std::map<std::string, std::map<std::int64_t, Point>> links;
  sql_.run(
      "SELECT link, time_s, trips, sum_ns, max_ns, lost, silence_ms FROM links WHERE step_s = ? AND time_s"
      " BETWEEN ? AND ?",
      {tier->step_s, from_s - from_s % step_s, to_s}, [&](const SqlRow& row) {
        Point& point = links[row.bytes(0)][row.number(1) / step_s * step_s];
        point.trips += row.number(2);
        point.sum_ns += row.number(3);
        point.max_ns = std::max(point.max_ns, row.number(4));
        point.lost += row.number(5);
        point.silence_ms = std::max(point.silence_ms, row.number(6));
      });
  for (const auto& [name, points] : links) {
    v1::LinkSeries& series = *history.add_links();
    series.set_name(name);
    series.set_step_s(step_s);
    for (const auto& [time_s, point] : points) {
      series.add_time_s(time_s - ahead_us(query) / kSecondUs);
      series.add_mean_ns(static_cast<std::uint64_t>(point.trips == 0 ? 0 : point.sum_ns / point.trips));
      series.add_max_ns(static_cast<std::uint64_t>(point.max_ns));
      series.add_lost(static_cast<std::uint64_t>(point.lost));
      series.add_silence_ms(static_cast<std::uint64_t>(point.silence_ms));
    }
  }
}

void Database::read_events(const v1::Query& query, v1::NodeHistory& history) {
  const v1::EventFilter& filter = query.events();
  const std::int64_t limit = filter.last() == 0 ? kMostEvents : std::min<std::int64_t>(filter.last(), kMostEvents);
  sql_.run(
      "SELECT text, rest FROM events WHERE wall_us BETWEEN ?1 AND ?2 AND ?3 IN (0, decision) AND ?4 IN ('', pool)"
      " AND (?5 = 0 OR severity IN ('warning', 'error'))"
      " AND (text LIKE ?6 ESCAPE '!' OR kind LIKE ?6 ESCAPE '!') ORDER BY wall_us DESC, id DESC"
      " LIMIT ?7",
      {own_time(query, query.from_wall_us()), own_time(query, query.to_wall_us()),
       static_cast<std::int64_t>(filter.decision()), filter.pool(), std::int64_t{filter.problems()},
       pattern_for(filter.text()), limit + 1},
      [&](const SqlRow& row) {
        if (history.events_size() == limit) return history.set_more_events(true);
        control::v1::RecordEntry event;
        if (!event.ParseFromString(row.bytes(1))) return;
        event.set_text(row.bytes(0));
        event.set_wall_us(event.wall_us() - ahead_us(query));
        *history.add_events() = std::move(event);
      });
  std::reverse(history.mutable_events()->pointer_begin(), history.mutable_events()->pointer_end());
}

}  // namespace hapair::history
