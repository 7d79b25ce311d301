// A fabric is the transport of one rail. It gives one-sided access to the partner's memory: the partner's software need
// not run. Each implementation has a folder, and one contract test suite covers them all.
//
// Ordering and ownership
//   - The fabric owns the two local pages. The partner can only read `status_memory`, and only write `mailbox_memory`.
//   - A posted buffer belongs to the fabric until its completion has been polled. Operations of one kind complete in
//     order. Each completes exactly once, at the latest when the connection is dropped.
//   - The caller enforces deadlines: drop() ends the connection and completes outstanding operations with
//     FabricError::disconnected. The fabric's own retry limit may end an operation sooner.
//   - Nothing here blocks, allocates after open(), or logs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

enum class RemotePage : std::uint8_t { status, mailbox };

struct FabricEvent {
  enum class Kind : std::uint8_t {
    connected,      // answer to connect()
    not_connected,  // answer to connect(): `error` says why
    lost,           // an established connection failed with `error`
    read_done,      // the buffer is valid if `error` is none
    write_done,     // `error` is none once the partner's memory has the bytes
  };
  Kind kind = Kind::lost;
  OperationId operation;  // for read_done and write_done
  FabricError error = FabricError::none;
};

// Which events make poll_fd() readable.
enum class Wakes : std::uint8_t {
  everything,
  unusual,  // all but routine heartbeat reads and their answers, which poll() still handles
};

class Fabric {
 public:
  virtual ~Fabric() = default;
  Fabric(const Fabric&) = delete;
  Fabric& operator=(const Fabric&) = delete;

  // Acquires all resources and exposes the local pages. Not real-time.
  virtual std::expected<void, std::string> open() = 0;

  [[nodiscard]] virtual std::span<std::byte> status_memory() = 0;   // kPageBytes, read by the partner
  [[nodiscard]] virtual std::span<std::byte> mailbox_memory() = 0;  // kPageBytes, written by the partner

  // Begins to connect to the partner's predetermined address and port. Answered by one `connected` or `not_connected`.
  virtual void connect(Instant now) = 0;
  // Ends the connection or the attempt, if there is one. Outstanding operations complete as disconnected, an attempt
  // ends with `not_connected`, and a pending `lost` is discarded.
  virtual void drop(Instant now) = 0;
  // Reports whether an authenticated session exists. When one begins, the fabric keeps only the newest inbound
  // connection, and no other can reach the mailbox or displace it. If that closes the partner's connection, the partner
  // reconnects and a new session begins.
  virtual void set_session(bool /*stands*/) {}

  // One-sided operations on the partner's page at `offset`. Only while connected; false means that the send queue is
  // full or that there is no connection: nothing was posted and no completion will come.
  virtual bool post_read(Instant now, OperationId id, RemotePage page, std::size_t offset,
                         std::span<std::byte> into) = 0;
  virtual bool post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                          std::span<const std::byte> from) = 0;

  // Collects the events up to `now`. Returns how many it stored in `into`.
  virtual std::size_t poll(Instant now, std::span<FabricEvent> into) = 0;
  // A descriptor that becomes readable when poll() has a completion; -1 if the fabric never needs to be waited for.
  [[nodiscard]] virtual int poll_fd() const = 0;
  // Applies to the current connection; a new one starts with `everything`. A fabric may ignore it.
  virtual void wake_for(Wakes /*what*/) {}

  // Round-trip time of the last operation that succeeded; zero before the first.
  [[nodiscard]] virtual Duration last_round_trip() const = 0;
  // The RDMA device, address or folder that this fabric uses. It can change at run time.
  [[nodiscard]] virtual std::string_view device() const = 0;
  // Counts rejected connections and protocol violations.
  [[nodiscard]] virtual std::uint64_t turned_away() const { return 0; }
  // Connection requests from the partner's address whose connect data has another version.
  [[nodiscard]] virtual std::uint64_t other_versions() const { return 0; }
  // When this process answered the partner's latest read, if there was one since the last call. Always empty if reads
  // bypass this process.
  virtual std::optional<Instant> take_look() { return std::nullopt; }
  [[nodiscard]] virtual std::string_view kind() const = 0;  // "shm", "verbs", "iwarp", "sim"
  // Why the fabric cannot connect at present; empty if it can.
  [[nodiscard]] virtual std::string_view trouble() const { return {}; }
  // A log message about a missing optional device feature; usually empty.
  [[nodiscard]] virtual std::string_view limitation() const { return {}; }
  // The page's address in the partner's address space; 0 if the fabric has no addresses.
  [[nodiscard]] virtual std::uint64_t remote_address(RemotePage /*page*/) const { return 0; }

 protected:
  Fabric() = default;
};

}  // namespace hapair::ccm
