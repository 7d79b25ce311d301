#include "agent/core/messages/storage_messages.h"

#include <fmt/core.h>

#include "agent/core/model/event_kinds.h"

namespace hapair::agent::msg {

NodeReason WrongStorage::render(const Names& names) const {
  using Refused = StorageRefusal::Cause;
  const auto& [cause, title, expected, found] = refusal;
  const auto or_accept = [&names](std::string_view repair, std::string_view condition) {
    return fmt::format("{}; if {}, run: hapair pool accept-storage {}", repair, condition, names.pool);
  };
  switch (cause) {
    case Refused::missing:
      return {fmt::format("{} is missing, ambiguous or unreadable{}", title, after_colon(found)),
              "connect its disks, and hide any copy or namesake"};
    case Refused::other:
      return {fmt::format("{} is on another disk than the pool's (found {}, expected {})", title, found, expected),
              or_accept("connect the right disk under that name", "it was replaced on purpose")};
    case Refused::clone:
      return {fmt::format("{} has a clone on another disk (the clone is {}, the original {})", title, found, expected),
              or_accept("hide the clone, and connect the original", "the clone replaces it")};
    case Refused::stale:
      return {
          fmt::format("{} is out of date (generation {} of {}), like the old half of a mirror", title, found, expected),
          or_accept("connect its other disks", "the newer data is lost")};
    case Refused::other_pool:
      return {fmt::format("{} leads to the storage of the pool {}", title, expected),
              or_accept("make each name lead to its own pool's disk", "the pools have exchanged disks on purpose") +
                  ", and the same for " + expected};
    case Refused::record_outdated:
      return {fmt::format("{} has a newer record of the pool's storage, and {} may not be in it", names.partner, title),
              or_accept(fmt::format("bring {} and a rail back", names.partner), "this is the right storage")};
    case Refused::record_lost:
      return {"this node's record of the pool's storage is unreadable",
              or_accept(fmt::format("bring {} back, which has a copy", names.partner), "this is the right storage")};
    case Refused::unconfirmed:
      break;
  }
  return {fmt::format("{} has not confirmed that it uses {} for no other pool", names.partner, title),
          fmt::format("bring {} and a rail back, or confirm that it is down", names.partner)};
}

std::string StartRefused::render(const Names& names) const {
  const NodeReason reason = WrongStorage{refusal}.render(names);
  return fmt::format("hapair refused the start: {}. On {}, {}", reason.why, names.self, reason.to_do);
}

Message StorageCompared::render(const Names& names) const {
  if (refusal == nullptr)
    return {Severity::notice, "storage-right", fmt::format("{}: no wrong storage is found here any more", names.pool)};
  return {Severity::error, "storage-wrong",
          fmt::format("{} cannot start here: {}", names.pool, WrongStorage{*refusal}.render(names).text())};
}

Message StorageRecordLost::render(const Names& names) const {
  return {Severity::error, "storage-record",
          fmt::format("the record of the pools' storage is unreadable: {}. No pool starts here until {} has sent its "
                      "copy, or you run hapair pool accept-storage",
                      problem, names.partner)};
}

Message StorageRecordNotSaved::render(const Names& /*names*/) const {
  return {Severity::error, "storage-record",
          fmt::format("the record of the pools' storage cannot be saved: {}. hapaird keeps trying", problem)};
}

Message AcceptRequested::render(const Names& names) const {
  return {Severity::notice, event_kind::kCommand,
          fmt::format("{} asks to accept the storage of {} as {} sees it", by, names.pool, names.self)};
}

std::string CannotAccept::render(const Names& names) const {
  switch (cause) {
    case Cause::no_storage:
      return fmt::format("{} has no shared storage that hapair can identify", names.pool);
    case Cause::served_by_partner:
      return fmt::format(
          "{0} serves {1} from its recorded storage. Connect that here, or first run: hapair pool stop {1}",
          names.partner, names.pool);
    case Cause::served_here:
      return fmt::format("{0} is served from the storage that it started on. First run: hapair pool stop {0}",
                         names.pool);
    case Cause::nothing_found:
      break;
  }
  return fmt::format("{} finds none of its storage{}", names.self, after_colon(detail));
}

Message AcceptEnded::render(const Names& names) const {
  if (problem.empty() && !partner_answers) {
    return {
        Severity::warning, event_kind::kStorageAccepted,
        fmt::format("the storage that {} sees is now recorded for {}. Hide the old storage from {}, which expects it "
                    "until the nodes are in contact again",
                    names.self, names.pool, names.partner)};
  }
  if (problem.empty()) {
    return {Severity::notice, event_kind::kStorageAccepted,
            fmt::format("the storage that {} sees is now recorded for {}", names.self, names.pool)};
  }
  return {Severity::error, event_kind::kStorageNotAccepted,
          fmt::format("the storage of {} is not accepted: {}", names.pool, problem)};
}

}  // namespace hapair::agent::msg
