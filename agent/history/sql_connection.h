// One connection to an SQLite database, with cached statements. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

struct sqlite3;
struct sqlite3_stmt;

namespace hapair::history {

struct SqlError {
  std::string text;
  bool damaged = false;  // the file is corrupt, or not a database
};

struct Blob {
  std::string_view bytes;
};
using SqlValue = std::variant<std::int64_t, std::string_view, Blob>;

class SqlRow {
 public:
  explicit SqlRow(sqlite3_stmt* statement) : statement_(statement) {}
  [[nodiscard]] std::int64_t number(int column) const;
  [[nodiscard]] std::string bytes(int column) const;

 private:
  sqlite3_stmt* statement_;
};

// After an error, every call does nothing until take_error().
class SqlConnection {
 public:
  explicit SqlConnection(const std::string& path);

  // `sql` is one statement, and outlives this.
  void run(const char* sql, std::initializer_list<SqlValue> values = {},
           const std::function<void(const SqlRow&)>& on_row = {});
  // The first column of the last row; 0 if there is none.
  std::int64_t number(const char* sql, std::initializer_list<SqlValue> values = {});
  // Also rolls back an open transaction.
  std::optional<SqlError> take_error();

 private:
  struct Close {
    void operator()(sqlite3* database) const;
    void operator()(sqlite3_stmt* statement) const;
  };
  void check(int result);

  std::unique_ptr<sqlite3, Close> database_;
  std::map<const char*, std::unique_ptr<sqlite3_stmt, Close>> statements_;
  std::optional<SqlError> error_;
};

}  // namespace hapair::history
