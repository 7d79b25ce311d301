#include "agent/history/sql_connection.h"

#include <sqlite3.h>

#include <utility>

#include "ccm/base/overloaded.h"

namespace hapair::history {

std::int64_t SqlRow::number(int column) const { return sqlite3_column_int64(statement_, column); }

std::string SqlRow::bytes(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  return {data, data + sqlite3_column_bytes(statement_, column)};
}

void SqlConnection::Close::operator()(sqlite3* database) const { sqlite3_close(database); }
void SqlConnection::Close::operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }

SqlConnection::SqlConnection(const std::string& path) {
  sqlite3* database = nullptr;
  const int result = sqlite3_open_v2(path.c_str(), &database, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
  database_.reset(database);
  check(result);
  // A checkpoint would wait for the disk, and delay the exit.
  if (!error_) sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

void SqlConnection::check(int result) {
  if (result == SQLITE_OK || result == SQLITE_DONE) return;
  error_ = SqlError{sqlite3_errmsg(database_.get()), result == SQLITE_CORRUPT || result == SQLITE_NOTADB};
}

void SqlConnection::run(const char* sql, std::initializer_list<SqlValue> values,
                        const std::function<void(const SqlRow&)>& on_row) {
  auto& cached = statements_[sql];
  if (!error_ && !cached) {
    sqlite3_stmt* prepared = nullptr;
    check(sqlite3_prepare_v2(database_.get(), sql, -1, &prepared, nullptr));
    cached.reset(prepared);
  }
  if (error_) return;
  sqlite3_stmt* statement = cached.get();
  for (int index = 0; const SqlValue& value : values) {
    ++index;
    std::visit(Overloaded{[&](std::int64_t number) { sqlite3_bind_int64(statement, index, number); },
                          [&](std::string_view text) {
                            sqlite3_bind_text64(statement, index, text.data(), text.size(), nullptr, SQLITE_UTF8);
                          },
                          [&](Blob blob) {
                            sqlite3_bind_blob64(statement, index, blob.bytes.data(), blob.bytes.size(), nullptr);
                          }},
               value);
  }
  int result = sqlite3_step(statement);
  for (; result == SQLITE_ROW; result = sqlite3_step(statement)) {
    if (on_row) on_row(SqlRow(statement));
  }
  check(result);
  sqlite3_reset(statement);
}

std::int64_t SqlConnection::number(const char* sql, std::initializer_list<SqlValue> values) {
  std::int64_t found = 0;
  run(sql, values, [&found](const SqlRow& row) { found = row.number(0); });
  return found;
}

std::optional<SqlError> SqlConnection::take_error() {
  if (error_) sqlite3_exec(database_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
  return std::exchange(error_, std::nullopt);
}

}  // namespace hapair::history
