#include "tests/scenario/physical_disks.h"

#include <utility>

namespace hapair::world {
namespace {

constexpr DiskIndex kMirror = 1;
constexpr std::uint64_t kFirstGeneration = 10;

}  // namespace

PhysicalDisks::PhysicalDisks() {
  for (DiskIndex name = 0; name < rightful_.size(); ++name) rightful_.at(name) = add_disk(name == kMirror);
  wiring_ = opened_ = {rightful_, rightful_};
}

std::string PhysicalDisks::new_id(const char* kind) { return kind + std::to_string(++ids_); }

PhysicalDisk PhysicalDisks::add_disk(bool mirror) {
  agent::StorageIdentity& disk = disks_.emplace_back();
  disk.parts = {{new_id("wwid="), new_id("uuid-")}};
  if (mirror) {
    disk.layer = new_id("mirror-");
    disk.generation = kFirstGeneration;
  }
  return disks_.size() - 1;
}

void PhysicalDisks::miswire(NodeIndex node, DiskIndex name, Miswiring how) {
  Wiring& wiring = wiring_.at(node);
  if (how == Miswiring::swapped) return std::swap(wiring[0], wiring[1]);
  wiring.at(name) = add_disk(name == kMirror);
  if (how == Miswiring::replaced) return;
  const agent::StorageIdentity& original = disks_.at(rightful_.at(name));
  agent::StorageIdentity& copy = disks_.back();
  copy.layer = original.layer;
  if (how == Miswiring::stale && name == kMirror) {
    copy.generation = original.generation - 1;
  } else {
    copy.generation = original.generation;
    copy.parts.front().content = original.parts.front().content;
  }
}

void PhysicalDisks::connect_new_disk(DiskIndex name) {
  wiring_[0].at(name) = wiring_[1].at(name) = add_disk(name == kMirror);
}

void PhysicalDisks::replace_member() {
  agent::StorageIdentity& mirror = disks_.at(rightful_[kMirror]);
  mirror.parts = {{new_id("wwid="), new_id("uuid-")}};
  ++mirror.generation;
}

}  // namespace hapair::world
