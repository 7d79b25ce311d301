// A planned move of a pool: whoever has something against it is asked first. What fails is moved without asking.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {
namespace {

// What stands against a giveback by itself is asked for again no sooner.
constexpr Duration kAskAgain = std::chrono::seconds(10);

std::string joined(const std::vector<std::string>& said) {
  std::string text;
  for (const std::string& one : said) text += (text.empty() ? "" : "; ") + one;
  return text;
}

}  // namespace

// True where nobody is to be asked. Else the answer, a VetoDone, moves the pool or says why not.
bool Engine::vetted(PoolIndex index, PlannedMove move) {
  PoolMachine& pool = pools_[index];
  if (plan(index).vetoes.empty()) return true;
  const bool asked = extra(pool).move.has_value();
  // Whoever asks by hand is answered in place of what was to be done by itself.
  if (!asked || move.event == PoolEvent::operator_giveback || move.ignore_vetoes) extra(pool).move = move;
  if (asked) return false;
  out_.send(AskVetoes{index});
  return false;
}

void Engine::on(Instant now, const VetoDone& event) {
  if (event.pool >= pools_.size()) return;
  PoolMachine& pool = pools_[event.pool];
  const std::optional<PlannedMove> move = std::exchange(extra(pool).move, std::nullopt);
  if (!move) return;
  if (pool.state() != PoolState::serving) {  // it was moved or stopped for another reason meanwhile
    if (move->event != PoolEvent::operator_giveback) return;
    record(now, Severity::warning, "vetoed", event.pool, move->decision,
           fmt::format("{}: giveback cancelled because the pool is now in state {} ({})", plan(event.pool).name.view(),
                       text_of(pool.state()), pool.reason()));
    return;
  }
  if (!event.said.empty() && !move->ignore_vetoes) return take_veto(now, event.pool, *move, joined(event.said));
  if (!event.said.empty()) {
    record(now, Severity::warning, "veto-overridden", event.pool, move->decision,
           fmt::format("{}: veto overridden on request: {}", plan(event.pool).name.view(), joined(event.said)));
  }
  extra(pool).veto.clear();
  extra(pool).veto_until.reset();
  // The world went on while they were asked.
  if (move->event == PoolEvent::operator_giveback) {
    if (const auto why = giveback_refusal(event.pool)) {
      record(now, Severity::warning, "vetoed", event.pool, move->decision, *why);
      return;
    }
  } else if (move->event == PoolEvent::giveback_due) {
    const auto due = giveback_at(event.pool);
    if (!due || now < *due) return;
    extra(pool).givebacks.push_back(now);
  } else {
    const PartnerPool* partner = partner_.pool(event.pool);
    if (partner == nullptr || !wants_pool(*partner) || !partner_.responds() || fence_.in_flight()) return;
  }
  fire(now, event.pool, move->event, move->decision);
}

void Engine::take_veto(Instant now, PoolIndex index, const PlannedMove& move, const std::string& said) {
  PoolMachine& pool = pools_[index];
  const bool told = move.event == PoolEvent::giveback_due && extra(pool).veto == said;
  extra(pool).veto = said;
  pool.explain(fmt::format("move to {} vetoed: {}", config_.partner.view(), said));
  std::string to_do = fmt::format("hapair giveback {} --ignore-vetoes", plan(index).name.view());
  if (move.event == PoolEvent::giveback_due) {
    const Duration again = std::max(config_.policy.giveback_stable, kAskAgain);
    extra(pool).veto_until = now + again;
    to_do = fmt::format("retrying every {:.0f} s; {} overrides the veto", ms_of(again) / 1000, to_do);
  } else if (move.event == PoolEvent::operator_giveback) {
    to_do += " overrides the veto";
  } else {
    extra(pool).vetoes_request = true;
    to_do = fmt::format("on {}, hapair takeover {} --ignore-vetoes overrides the veto", config_.partner.view(),
                        plan(index).name.view());
  }
  if (told) return;
  record(now, Severity::warning, "vetoed", index, move.decision,
         fmt::format("{}: move to {} vetoed: {}; {}", plan(index).name.view(), config_.partner.view(), said, to_do));
}

}  // namespace hapair::agent
