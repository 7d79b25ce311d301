#include "agent/core/model/model.h"

#include "agent/core/model/copy_state.h"

namespace hapair::agent {

std::string_view text_of(ResourceAction action) {
  switch (action) {
    case ResourceAction::start:
      return "start";
    case ResourceAction::stop:
      return "stop";
    case ResourceAction::monitor:
      return "monitor";
  }
  return "unknown";
}

std::string_view text_of(ActionOutcome outcome) {
  switch (outcome) {
    case ActionOutcome::succeeded:
      return "succeeded";
    case ActionOutcome::not_running:
      return "not-running";
    case ActionOutcome::failed:
      return "failed";
    case ActionOutcome::timed_out:
      return "timed-out";
  }
  return "unknown";
}

std::string_view text_of(FenceResult result) {
  switch (result) {
    case FenceResult::confirmed:
      return "confirmed";
    case FenceResult::failed:
      return "failed";
    case FenceResult::unknown:
      return "unknown";
  }
  return "unknown";
}

std::string_view text_of(Inhibited what) {
  switch (what) {
    case Inhibited::takeover:
      return "takeover";
    case Inhibited::giveback:
      return "giveback";
    case Inhibited::maintenance:
      return "maintenance";
    case Inhibited::partner_maintenance:
      return "partner-maintenance";
  }
  return "unknown";
}

std::string_view text_of(Severity severity) {
  switch (severity) {
    case Severity::info:
      return "info";
    case Severity::notice:
      return "notice";
    case Severity::warning:
      return "warning";
    case Severity::error:
      return "error";
  }
  return "unknown";
}

std::string_view text_of(CopyState state) {
  switch (state) {
    case CopyState::none:
      return "none";
    case CopyState::unknown:
      return "unknown";
    case CopyState::absent:
      return "absent";
    case CopyState::stale:
      return "stale";
    case CopyState::current:
      return "current";
    case CopyState::sole:
      return "sole";
  }
  return "unknown";
}

}  // namespace hapair::agent
