// A disk in memory that keeps registrations and a reservation as SPC-4 says, and what a node sees of it over its paths.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/types/reservation/reservable_disk.h"

namespace hapair::agent::test {

// A way into the disk: a node's port and one of the disk's.
using Nexus = std::pair<std::string, std::size_t>;

class MemoryDisk {
 public:
  std::map<Nexus, ReservationKey> registered;
  std::optional<Nexus> holder;
  std::uint8_t type = kWriteExclusiveRegistrantsOnly;
  std::uint32_t generation = 0;
  bool counts = true;
  bool enforces = true;
  std::vector<std::string> log;  // "alpha:0 preempt_and_abort"
  // Called before each command is carried out: another node's, in between.
  std::function<void(const ReserveOut&)> before_command = [](const ReserveOut&) {};

  [[nodiscard]] bool may_write(const std::string& node) const {
    if (!holder) return true;
    return std::ranges::any_of(registered, [&](const auto& one) { return one.first.first == node; });
  }

  [[nodiscard]] DiskReservations said() const {
    DiskReservations said;
    for (const auto& [nexus, key] : registered) said.keys.push_back(key);
    if (holder) said.reservation = Reservation{registered.at(*holder), type};
    said.generation = generation;
    return said;
  }

  // False: RESERVATION CONFLICT.
  bool carry_out(const Nexus& from, const ReserveOut& command) {
    before_command(command);
    log.push_back(from.first + ":" + std::to_string(from.second) + " " + word(command.action));
    const auto own = registered.find(from);
    if (command.action == ReserveOutAction::register_key) {
      registered[from] = command.subject;
      return true;
    }
    if (own == registered.end() && command.action == ReserveOutAction::change_key && command.key == ReservationKey{}) {
      registered[from] = command.subject;
      return true;
    }
    if (own == registered.end() || own->second != command.key) return false;
    switch (command.action) {
      case ReserveOutAction::change_key:
        if (counts) ++generation;
        if (command.subject != ReservationKey{}) {
          own->second = command.subject;
        } else {
          if (holder == from) holder.reset();
          registered.erase(own);
        }
        return true;
      case ReserveOutAction::reserve:
        if (holder && *holder != from) return false;
        holder = from;
        return true;
      case ReserveOutAction::release:
        if (holder == from) holder.reset();
        return true;
      case ReserveOutAction::preempt:
      case ReserveOutAction::preempt_and_abort:
        return preempt(from, command.subject);
      case ReserveOutAction::register_key:
        break;
    }
    return false;
  }

 private:
  static std::string word(ReserveOutAction action) {
    switch (action) {
      case ReserveOutAction::change_key:
        return "change_key";
      case ReserveOutAction::reserve:
        return "reserve";
      case ReserveOutAction::release:
        return "release";
      case ReserveOutAction::preempt:
        return "preempt";
      case ReserveOutAction::preempt_and_abort:
        return "preempt_and_abort";
      case ReserveOutAction::register_key:
        return "register";
    }
    return "?";
  }

  bool preempt(const Nexus& from, ReservationKey subject) {
    const bool of_holder = holder && registered.at(*holder) == subject;
    if (std::ranges::none_of(registered, [&](const auto& one) { return one.second == subject; })) return false;
    std::erase_if(registered, [&](const auto& one) { return one.second == subject && one.first != from; });
    if (of_holder) {
      holder = from;
      type = kWriteExclusiveRegistrantsOnly;
    }
    return true;
  }
};

class DiskOfNode final : public ReservableDisk {
 public:
  DiskOfNode(MemoryDisk& disk, std::string node, std::size_t paths = 1)
      : disk_(&disk), node_(std::move(node)), paths_(paths) {}

  std::set<std::size_t> silent;                 // paths that do not answer
  std::optional<DiskProblem> broken;            // what every question is answered with
  std::function<void()> before_read = [] {};    // another node's doing, in between
  std::map<std::size_t, std::size_t> nexus_of;  // by path, where the two numbers differ
  std::expected<std::string, std::string> refreshed;
  bool new_path = false;

  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] std::size_t paths() const override { return paths_; }
  std::expected<DiskReservations, DiskProblem> read() override {
    if (broken) return std::unexpected(*broken);
    before_read();
    if (silent.size() == paths_) return std::unexpected(silence(0));
    return disk_->said();
  }
  std::expected<void, DiskProblem> send(std::size_t path, const ReserveOut& command) override {
    if (broken) return std::unexpected(*broken);
    if (silent.contains(path)) return std::unexpected(silence(path));
    if (disk_->carry_out({node_, nexus_of.contains(path) ? nexus_of[path] : path}, command)) return {};
    return std::unexpected(DiskProblem{DiskProblem::Kind::conflict, name_ + ": returned RESERVATION CONFLICT"});
  }

  std::expected<void, DiskProblem> try_write(std::size_t path) override {
    if (!disk_->enforces || !disk_->holder || disk_->registered.contains({node_, path})) return {};
    return std::unexpected(DiskProblem{DiskProblem::Kind::conflict, name_ + ": returned RESERVATION CONFLICT"});
  }
  [[nodiscard]] std::string model() const override { return "memory"; }

  std::expected<void, DiskProblem> set_paused(bool paused) override {
    paused_ = paused;
    disk_->log.push_back(node_ + (paused ? " paused" : " resumed"));
    return {};
  }
  [[nodiscard]] bool paused() const override { return paused_; }
  [[nodiscard]] bool has_new_path() const override { return new_path; }
  [[nodiscard]] TestedPaths tested() const override { return tested_; }
  void set_tested(const TestedPaths& tested) override { tested_ = tested; }
  std::expected<std::string, std::string> refresh() override { return refreshed; }

  // The path returns as a new nexus, and the disk keeps the key of the old one.
  void log_in_again(std::size_t path) {
    nexus_of[path] = kFirstNewNexus + logins_++;
    tested_.registered.erase(path);
  }

 private:
  [[nodiscard]] DiskProblem silence(std::size_t path) const {
    return {DiskProblem::Kind::silent, name_ + " over path " + std::to_string(path) + ": does not answer"};
  }

  MemoryDisk* disk_;
  std::string node_;
  std::string name_ = "/dev/shared";
  std::size_t paths_;
  bool paused_ = false;
  TestedPaths tested_;
  static constexpr std::size_t kFirstNewNexus = 100;
  std::size_t logins_ = 0;
};

inline ccm::Key pair_key() {
  ccm::start_crypto();
  std::array<std::byte, 32> secret{};
  secret.fill(std::byte{7});
  return ccm::Key::from_secret(secret);
}
inline BootId life(std::uint8_t number) {
  BootId id;
  id.bytes.fill(number);
  return id;
}
inline Keyring keys_of(const std::string& node, std::uint8_t number = 1) {
  const std::string partner = node == "alpha" ? "beta" : "alpha";
  return Keyring(pair_key(), {*PairName::parse("lab"), *NodeName::parse(node), *NodeName::parse(partner)},
                 life(number));
}

}  // namespace hapair::agent::test
