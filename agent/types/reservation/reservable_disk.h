// The registrations and reservation of one shared disk, over all of this node's paths. scsi_disk.h and nvme_disk.h
// implement it with the kernel, and the tests with a disk in memory.
#pragma once

#include <cstddef>
#include <expected>
#include <set>
#include <string>

#include "agent/types/reservation/persistent_reserve.h"

namespace hapair::agent {

struct DiskProblem {
  enum class Kind : std::uint8_t {
    absent,    // this node has no such disk
    conflict,  // RESERVATION CONFLICT: this path is not registered with that key, or another holds the disk
    silent,    // no answer
    wrong,     // the disk or its answer is unsuitable
  };
  Kind kind = Kind::wrong;
  std::string text;  // a sentence that begins with the name of the disk or path
  std::uint8_t sense_key = 0;
};

// The number of keys does not show which paths are registered. A path that returns by a new login leaves its old key
// behind, and some arrays list one key for several paths.
struct TestedPaths {
  std::set<std::size_t> registered{};
  std::size_t keys = 0;  // how often the disk listed this node's key at the time
  bool swept = false;    // the keys of ended logins were removed since, as far as the disk allows
};

class ReservableDisk {
 public:
  virtual ~ReservableDisk() = default;
  ReservableDisk(const ReservableDisk&) = delete;
  ReservableDisk& operator=(const ReservableDisk&) = delete;

  [[nodiscard]] virtual const std::string& name() const = 0;
  // The number of paths, at least one. Each is registered separately, and some may not answer.
  [[nodiscard]] virtual std::size_t paths() const = 0;
  // Reads through the first path that answers.
  virtual std::expected<DiskReservations, DiskProblem> read() = 0;
  virtual std::expected<void, DiskProblem> send(std::size_t path, const ReserveOut& command) = 0;
  // Sends a write that changes no data. A reservation rejects it with a conflict.
  virtual std::expected<void, DiskProblem> try_write(std::size_t path) = 0;
  // Whether the disk keeps reservations through a loss of power.
  virtual std::expected<bool, DiskProblem> persists() { return false; }
  // The maker, model and firmware.
  [[nodiscard]] virtual std::string model() const = 0;
  // Suspends this node's reads and writes, but not reservation commands. The pause outlasts this process.
  virtual std::expected<void, DiskProblem> set_paused(bool paused) = 0;
  // True if set_paused() has paused the disk, possibly in an earlier process.
  [[nodiscard]] virtual bool paused() const = 0;
  // True if the device is read-only on this node, regardless of reservations.
  [[nodiscard]] virtual bool read_only() const { return false; }
  // True if paths can come and go, even if there is only one now.
  [[nodiscard]] virtual bool multipath() const { return paths() > 1; }
  // True if this node has a path to the disk that multipath does not use yet.
  [[nodiscard]] virtual bool has_new_path() const { return false; }
  // What set_tested() last stored, possibly in an earlier process. It omits a path that has been replaced since.
  [[nodiscard]] virtual TestedPaths tested() const = 0;
  virtual void set_tested(const TestedPaths& tested) = 0;
  // Updates the kernel's view of the disk's size and write cache. Returns a warning, or fails if writes could be lost.
  virtual std::expected<std::string, std::string> refresh() { return {}; }

 protected:
  ReservableDisk() = default;
};

}  // namespace hapair::agent
