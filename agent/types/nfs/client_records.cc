#include "agent/types/nfs/client_records.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sqlite3.h>
#include <unistd.h>
#include <memory>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/changes.h"
#include "agent/types/files/settings.h"
#include "ccm/base/join.h"
#include "ccm/base/replace_file.h"

namespace hapair::files {
namespace {

using Names = std::set<std::string>;  // in hexadecimal

constexpr const char* kRecordedMark = "/run/hapair/recorded-clients";

// The kernel writes quotes, backslashes and unprintable bytes as \xHH.
std::string unquoted_name(std::string_view text) {
  constexpr int kHexadecimal = 16;
  std::string name;
  for (text = text.substr(1, text.size() - 2); !text.empty();) {
    const auto byte = text.size() >= 4 && text.starts_with("\\x")
                          ? parse_number<unsigned char>(text.substr(2, 2), kHexadecimal)
                          : std::nullopt;
    name += byte ? static_cast<char>(*byte) : text.front();
    text.remove_prefix(byte ? 4 : 1);
  }
  return name;
}

std::string hexadecimal_name(const std::string& name) {
  std::string digits;
  for (const char byte : name) digits += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return digits;
}

bool has_open_files(const NfsClientInfo& client) {
  char first = 0;
  return ::read(Fd(::open((client.folder + "/states").c_str(), O_RDONLY | O_CLOEXEC)).get(), &first, 1) > 0;
}

// nfsdcld has a table for each grace period, whose number is in the table `grace`.
std::expected<void, std::string> change_records(const std::string& path, const Names& before, const Names& after) {
  constexpr int kBusyTimeoutMs = 5000;
  sqlite3* opened = nullptr;
  bool ok = ::sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr) == SQLITE_OK;
  const std::unique_ptr<sqlite3, decltype(&::sqlite3_close)> database(opened, ::sqlite3_close);
  std::string table;
  const auto run = [&](const std::string& statement) {
    const auto take_name = [](void* into, int, char** values, char**) {
      *static_cast<std::string*>(into) = values[0];
      return 0;
    };
    ok = ok && ::sqlite3_exec(opened, statement.c_str(), take_name, &table, nullptr) == SQLITE_OK;
  };
  ::sqlite3_busy_timeout(opened, kBusyTimeoutMs);
  run("BEGIN IMMEDIATE; SELECT printf('rec-%016x', current) FROM grace");
  for (const std::string& name : before) {
    if (!after.contains(name)) run(fmt::format("DELETE FROM \"{}\" WHERE id = x'{}'", table, name));
  }
  for (const std::string& name : after)
    run(fmt::format("INSERT OR IGNORE INTO \"{}\" (id) VALUES (x'{}')", table, name));
  run("COMMIT");
  if (ok) return {};
  return std::unexpected(
      fmt::format("NFS 4.0 clients may lose their locks in a move, because {}: {}", path, ::sqlite3_errmsg(opened)));
}

}  // namespace

NfsClientInfo parse_client_info(const std::string& text) {
  NfsClientInfo client;
  for (const std::string& line : split_trimmed(text, "\n")) {
    const std::size_t colon = line.find(": ");
    const std::string key = line.substr(0, colon);
    const std::string value = colon == line.npos ? "" : line.substr(colon + 2);
    if (key == "name" && value.size() >= 2) client.name = unquoted_name(value);
    if (key == "minor version") client.is_version_4_0 = value == "0";
    if (key == "seconds from last renew") client.silence = std::chrono::seconds(parse_number<long>(value).value_or(0));
    if (key != "status") continue;
    client.is_confirmed = value != "unconfirmed";
    client.has_expired = value == "courtesy" || value == "expirable";
  }
  return client;
}

std::vector<NfsClientInfo> read_nfs_clients() {
  std::vector<NfsClientInfo> clients;
  for (const std::string& folder : paths_matching("/proc/fs/nfsd/clients/*")) {
    clients.push_back(parse_client_info(content_of(folder + "/info")));
    clients.back().folder = folder;
  }
  return clients;
}

void forget_expired_clients(const std::vector<NfsClientInfo>& clients, std::chrono::seconds least_silence) {
  for (const NfsClientInfo& client : clients) {
    if (client.has_expired && client.silence >= least_silence) Changes().write(client.folder + "/ctl", "expire\n");
  }
}

std::expected<void, std::string> record_4_0_clients(const std::vector<NfsClientInfo>& clients,
                                                    const std::string& database) {
  const std::vector<std::string> lines = split_trimmed(content_of(kRecordedMark), "\n");
  const Names before(lines.begin(), lines.end());
  Names after;
  for (const NfsClientInfo& client : clients) {
    if (!client.is_confirmed || client.name.empty()) continue;
    const std::string name = hexadecimal_name(client.name);
    if (before.contains(name) || (client.is_version_4_0 && has_open_files(client))) after.insert(name);
  }
  if (after == before) return {};
  if (auto changed = change_records(database, before, after); !changed) return changed;
  return replace_file(kRecordedMark, joined(after, "\n"), Durability::until_reboot);
}

std::optional<std::int64_t> grace_epoch(const std::string& database) {
  sqlite3* opened = nullptr;
  const bool is_open = ::sqlite3_open_v2(database.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr) == SQLITE_OK;
  const std::unique_ptr<sqlite3, decltype(&::sqlite3_close)> closer(opened, ::sqlite3_close);
  std::optional<std::int64_t> epoch;
  const auto take = [](void* found, int /*columns*/, char** values, char** /*names*/) {
    if (values[0] != nullptr) *static_cast<std::optional<std::int64_t>*>(found) = parse_number<std::int64_t>(values[0]);
    return 0;
  };
  if (is_open) ::sqlite3_exec(opened, "SELECT current FROM grace", take, &epoch, nullptr);
  return epoch;
}

}  // namespace hapair::files
