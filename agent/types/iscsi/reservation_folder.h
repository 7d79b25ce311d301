// Keeps the clients' SCSI-3 reservations on the pool. LIO writes them to one folder for the whole node, so each LUN's
// file there is a link into the pool's folder:
//
//   current/aptpl_SERIAL    written by LIO before it acknowledges a change; empty if there was none yet
//   previous/aptpl_SERIAL   the text before the last change; see copy_keeper.h
#pragma once

#include <expected>
#include <string>
#include <utility>
#include <vector>
#include "agent/types/block/configfs.h"
#include "agent/types/iscsi/registrations.h"

namespace hapair::block {

class ReservationFolder {
 public:
  // `name` is unique on the node.
  ReservationFolder(std::string path, const std::string& name)
      : path_(std::move(path)), lock_("/run/" + name + ".keeper") {}

  // Call it before any other thread starts, and before a disk is opened. It can be repeated.
  [[nodiscard]] Outcome open() const;
  [[nodiscard]] Outcome close() const;
  [[nodiscard]] std::expected<Registrations, std::string> read(const std::string& serial) const;
  // Removes the other initiators' registrations from the file. LIO does not write it when an initiator is removed.
  [[nodiscard]] Outcome keep_only(const std::vector<std::string>& initiators, const std::string& serial) const;
  // Empty unless the folder is nearly full.
  [[nodiscard]] std::string warning() const;
  // Makes LIO write this LUN's file here.
  void link(Configfs& fs, const std::string& serial) const;

 private:
  std::string path_;
  std::string lock_;
};

// For a LUN whose reservations do not move. Without a folder for its file, LIO fails each registration.
void use_node_folder(const std::string& serial);
// Why a ReservationFolder would not work on this node, as "WHAT; REMEDY". Empty if it would.
std::string reservation_link_problem();

}  // namespace hapair::block
