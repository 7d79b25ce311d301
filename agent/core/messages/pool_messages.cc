#include "agent/core/messages/pool_messages.h"

#include <fmt/core.h>

#include <utility>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"

namespace hapair::agent::msg {

std::string resource_failure(std::string_view resource, ResourceAction action, const ActionResult& result) {
  return fmt::format("{}: {} {} after {:.0f} ms{}{}", resource, text_of(action), text_of(result.outcome),
                     ms_of(result.took), result.reason.empty() ? "" : ": ", result.reason);
}

std::string PoolWaits::render(const Names& names) const {
  switch (cause) {
    case Waiting::probe:
      return "probing which resources run here";
    case Waiting::record_repair:
      return "no action is taken until the ownership record is repaired or reset";
    case Waiting::configuration_repair:
      return "no action is taken until the configuration is corrected";
    case Waiting::maintenance:
      return "owned by this node but not fully running; left unchanged during maintenance";
    case Waiting::retry:
      return "it failed here and the partner cannot take it; waiting to try again";
    case Waiting::lease:
      return names.wording.corosync
                 ? "owned by this node but not fully running; it starts when its lease is confirmed or the partner "
                   "agrees"
                 : "owned by this node but not fully running; it starts when the mailbox disks grant a lease";
  }
  return {};
}

Message HeldBack::render(const Names& names) const {
  return {Severity::warning, event_kind::kHeldBack,
          fmt::format("{}: {}. To start it, run: hapair maintenance off", names.pool,
                      PoolWaits{Waiting::maintenance}.render(names))};
}

Message StateChanged::render(const Names& names) const {
  const bool bad = row.to == PoolState::failed || row.event == PoolEvent::superseded ||
                   row.event == PoolEvent::fence_given_up || row.event == PoolEvent::resource_lost ||
                   row.event == PoolEvent::start_failed;
  std::string text = fmt::format("{}: {} -> {}: {}", names.pool, text_of(row.from), text_of(row.to), row.sentence);
  const bool by_resource = row.event == PoolEvent::start_failed || row.event == PoolEvent::stop_failed ||
                           row.event == PoolEvent::resource_lost;
  if (by_resource) text += fmt::format(" ({})", failure);
  const Severity severity = bad                                      ? Severity::error
                            : row.event == PoolEvent::partner_vetoes ? Severity::warning
                                                                     : Severity::notice;
  return {severity,
          event_kind::kPoolState,
          std::move(text),
          {{"from", std::string(text_of(row.from))},
           {"to", std::string(text_of(row.to))},
           {"event", std::string(text_of(row.event))},
           {"epoch", std::to_string(epoch.value())}}};
}

Message ReportedOverDisk::render(const Names& names) const {
  return {Severity::info, "over-disk",
          fmt::format("{}: reported by {} through {}", names.pool, names.partner, channel)};
}

Message ClaimWritten::render(const Names& names) const {
  return {Severity::info, "claim-durable",
          fmt::format("{}: claim for epoch {} written to disk", names.pool, epoch.value())};
}

Message EpochWritten::render(const Names& names) const {
  return {Severity::info, "epoch-durable",
          fmt::format("{}: {} {} written to disk", names.pool, released ? "release of epoch" : "epoch", epoch.value())};
}

Message PermitIssued::render(const Names& names) const {
  return {Severity::notice,
          event_kind::kPermit,
          fmt::format("{}: authorized to start at epoch {} (permit {}): {}", names.pool, epoch.value(), permit, proof),
          {{"permit", std::string(permit)}, {"epoch", std::to_string(epoch.value())}}};
}

Message PoolServing::render(const Names& names) const {
  return {Severity::notice,
          event_kind::kPoolServing,
          fmt::format("{} is served here at epoch {} (permit {}){}", names.pool, epoch.value(), permit,
                      resumed ? "" : fmt::format(", {:.0f} ms after the decision", ms_of(took))),
          {{"permit", std::string(permit)}, {"took_ms", fmt::format("{:.3f}", ms_of(took))}}};
}

Message ResourceChanged::render(const Names& names) const {
  const std::string what = fmt::format("{}/{}", names.pool, resource.name);
  const double took_ms = ms_of(note.result.took);
  const std::string outcome = fmt::format("{}{}", text_of(note.result.outcome), after_colon(note.result.reason));
  Message message;
  switch (note.kind) {
    case ResourceNote::Kind::started:
      message = {Severity::info, event_kind::kResourceStarted, fmt::format("{} started in {:.0f} ms", what, took_ms)};
      break;
    case ResourceNote::Kind::recovered:
      message = {Severity::notice, event_kind::kResourceRecovered,
                 fmt::format("{} restarted in {:.0f} ms", what, took_ms)};
      break;
    case ResourceNote::Kind::stopped:
      message = {Severity::info, event_kind::kResourceStopped, fmt::format("{} stopped in {:.0f} ms", what, took_ms)};
      break;
    case ResourceNote::Kind::probed:
      message = {Severity::info, "resource-probed", fmt::format("{} probed: {}", what, outcome)};
      break;
    case ResourceNote::Kind::failed:
      message = {Severity::error, event_kind::kResourceFailed,
                 fmt::format("{}: {} {}", what, text_of(note.action), outcome)};
      break;
    case ResourceNote::Kind::restarting:
      message = {Severity::warning, event_kind::kResourceRestarting,
                 fmt::format("{} is not running ({}); restarting it and its dependents, attempt {} of {}", what,
                             outcome, restarts_used, resource.restarts)};
      break;
    case ResourceNote::Kind::ignored:
      message = {Severity::warning, "resource-failure-ignored",
                 fmt::format("{} is not running ({}); ignored because on_failure is ignore", what,
                             text_of(note.result.outcome))};
      break;
    case ResourceNote::Kind::slow:
      message = {
          Severity::warning, "resource-slow",
          fmt::format("{}: the monitor timed out after {:.0f} ms; checking again before any action", what, took_ms)};
      break;
    case ResourceNote::Kind::unusable:
      message = {Severity::error, event_kind::kResourceUnusable,
                 fmt::format("{} cannot run on this node ({}), so {} is preferred for the pool", what,
                             note.result.reason, names.partner)};
      break;
    case ResourceNote::Kind::usable:
      message = {Severity::notice, "resource-usable", fmt::format("{} can run on this node again", what)};
      break;
    case ResourceNote::Kind::stray:
      message = {Severity::error, event_kind::kResourceStray,
                 fmt::format("{} is running here although {} owns the pool, and hapair did not start it. Stop it now: "
                             "using it on both nodes can corrupt data",
                             what, names.partner)};
      break;
    case ResourceNote::Kind::stray_gone:
      message = {Severity::notice, "resource-stray-gone", fmt::format("{} is no longer running here", what)};
      break;
  }
  message.fields = {{"resource", resource.name},
                    {"action", std::string(text_of(note.action))},
                    {"took_ms", fmt::format("{:.3f}", took_ms)},
                    {"outcome", std::string(text_of(note.result.outcome))}};
  if (!note.result.output.empty()) {
    message.text += "; output: " + note.result.output;
    message.fields.emplace_back("output", note.result.output);
  }
  return message;
}

std::string StorageNotFreed::render(const Names& /*names*/) const {
  return fmt::format("its storage is still in use: {}", holder);
}

Message StorageUse::render(const Names& names) const {
  if (holder.empty())
    return {Severity::notice, "storage-free", fmt::format("{}: its storage is no longer in use here", names.pool)};
  return {Severity::error,
          "storage-in-use",
          fmt::format("{}: its storage is in use here without hapair: {}. {} gets no consent to start the pool until "
                      "that ends",
                      names.pool, holder, names.partner),
          {{"holder", std::string(holder)}}};
}

std::string MayOverlap::render(const Names& names) const {
  return fmt::format(
      "the configurations differ, and {0} may still have a disk or address of {1} in {2}; reload the "
      "same file on {0} first",
      names.partner, names.pool, other_pool);
}

Message FailureExpired::render(const Names& names) const {
  return {Severity::notice, "failure-expired",
          fmt::format("{}: its failure on this node has expired, so it may be moved here again", names.pool)};
}

Message ReleaseNotTaken::render(const Names& names) const {
  return {Severity::error, "needs-operator",
          fmt::format("{0}: released, but {1} has not confirmed that it serves it, so the pool may be down. For the "
                      "cause, run: hapair status",
                      names.pool, names.partner)};
}

}  // namespace hapair::agent::msg
