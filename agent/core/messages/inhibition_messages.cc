#include "agent/core/messages/inhibition_messages.h"

#include <fmt/core.h>

#include <utility>

#include "agent/core/model/model.h"

namespace hapair::agent::msg {
namespace {

std::string length_text(WallTime length) {
  const std::int64_t s = (length.count() + 999) / 1000;
  if (s >= 7200) return fmt::format("{} h {} min", s / 3600, s % 3600 / 60);
  return s >= 120 ? fmt::format("{} min", s / 60) : fmt::format("{} s", s);
}

std::string end_text(const Inhibition& inhibition, std::string_view command) {
  if (inhibition.length.count() == 0) return fmt::format("until you run: {}", command);
  return fmt::format("for {}, or until you run: {}", length_text(inhibition.length), command);
}

}  // namespace

std::string InhibitionEffect::render(const Names& names) const {
  std::string text;
  switch (what) {
    case Inhibited::takeover:
      text = fmt::format("automatic takeover is disabled on {} {}", names.self,
                         end_text(inhibition, "hapair enable takeover"));
      break;
    case Inhibited::giveback:
      text = fmt::format("automatic giveback is disabled on {} {}", names.self,
                         end_text(inhibition, "hapair enable giveback"));
      break;
    case Inhibited::maintenance:
    case Inhibited::partner_maintenance:
      text = fmt::format(
          "{0} is in maintenance {1}. Automatic failover and resource monitoring are off. Resources keep running if "
          "hapaird stops. {2} will NOT take over if {0} fails",
          names.self, end_text(inhibition, "hapair maintenance off"), names.partner);
      if (partner_unaware) {
        text += fmt::format(". However, {} is {} and may not learn of this; run hapair disable takeover there too",
                            names.partner, heartbeat::text_of(*partner_unaware));
      }
      break;
  }
  if (not_durable) text += ". The state disk is not writable, so this setting will not survive a restart";
  return text;
}

Message InhibitionStarted::render(const Names& names) const {
  return {Severity::warning,
          "inhibited",
          fmt::format("{}. Set by {}: {}", effect.render(names), by, effect.inhibition.reason),
          {{"what", std::string(text_of(effect.what))}}};
}

Message InhibitionEnded::render(const Names& names) const {
  std::string text;
  switch (what) {
    case Inhibited::takeover:
      text = fmt::format("automatic takeover is enabled again on {}", names.self);
      break;
    case Inhibited::giveback:
      text = fmt::format("automatic giveback is enabled again on {}", names.self);
      break;
    case Inhibited::maintenance:
      text = fmt::format("maintenance of {} ended", names.self);
      break;
    case Inhibited::partner_maintenance:
      text = fmt::format("maintenance of {} ended", names.partner);
      break;
  }
  text += after_colon(how == InhibitionEnd::requested ? fmt::format("requested by {}", by)
                      : how == InhibitionEnd::expired ? std::string("its time limit expired")
                                                      : std::string(kReportedByPartner));
  return {Severity::notice, "inhibition-ended", std::move(text), {{"what", std::string(text_of(what))}}};
}

Message InhibitionsCleared::render(const Names& /*names*/) const {
  return {Severity::notice, "allowed",
          "maintenance and the takeover and giveback settings were cleared, because Pacemaker now manages this pair"};
}

Message PartnerInMaintenance::render(const Names& names) const {
  return {Severity::warning,
          "inhibited",
          fmt::format("{} is in maintenance{}; this node will not take over automatically, even if it fails. To move "
                      "its pools, run hapair takeover, with --force if it cannot release them",
                      names.partner, left.count() == 0 ? "" : " for " + length_text(left)),
          {{"what", std::string(text_of(Inhibited::partner_maintenance))}}};
}

}  // namespace hapair::agent::msg
