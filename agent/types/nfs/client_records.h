// Corrects nfsdcld's records of the NFSv4 clients that may reclaim their locks. Call these in the server's namespaces.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace hapair::files {

struct NfsClientInfo {
  std::string name{};  // as the client has given it; any bytes
  bool is_version_4_0 = false;
  bool is_confirmed = false;
  bool has_expired = false;  // its lease has, but the kernel keeps its locks until another client wants them
  std::chrono::seconds silence{};
  std::string folder{};  // in /proc
};

// `text` is a client's file `info`. Pure.
NfsClientInfo parse_client_info(const std::string& text);
std::vector<NfsClientInfo> read_nfs_clients();

// Otherwise the next start would wait for a client that has left.
void forget_expired_clients(const std::vector<NfsClientInfo>& clients, std::chrono::seconds least_silence);

// Linux records a 4.0 client when it confirms an open, which a reclaim never needs. So its record would end with the
// grace period, and the next move would refuse its reclaims. This records each 4.0 client that has an open file, and
// removes that record when the kernel has dropped the client.
std::expected<void, std::string> record_4_0_clients(const std::vector<NfsClientInfo>& clients,
                                                    const std::string& database);

// nfsdcld raises this number for each new grace period.
std::optional<std::int64_t> grace_epoch(const std::string& database);

}  // namespace hapair::files
