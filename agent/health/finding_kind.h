// What the table of findings says about each one.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/core/model/health_level.h"

namespace hapair::agent {

// What a finding means for a takeover by its node. Health's first line follows from these alone, so use `none` only if
// the takeover works in spite of the finding, or if another check judges the same cause.
enum class Effect : std::uint8_t { none, blocks, endangers };

constexpr std::string_view text_of(Effect effect) {
  return effect == Effect::blocks ? "blocks" : effect == Effect::endangers ? "endangers" : "";
}

// What hapair refuses while the finding lasts.
struct Prevents {
  bool planned_move;  // of its pool, or of every pool, to its node
  bool start;         // there, also after a failure
  bool change;        // of the configuration that restarts the daemons

  constexpr Prevents operator|(const Prevents& other) const {
    return {planned_move || other.planned_move, start || other.start, change || other.change};
  }
};

enum class Ending : std::uint8_t {
  repair,   // somebody has to act
  passes,   // it usually ends without an operator, so commands wait for that
  release,  // it is an operator's own setting
};

enum class Scope : std::uint8_t { node, pair };

struct FindingKind {
  // There are no defaults, so that no entry can leave a column out.
  constexpr FindingKind(std::string_view its_code, std::string_view its_check, HealthLevel its_level, Scope its_scope,
                        Effect its_effect, Prevents what_it_prevents, Ending its_ending, std::string_view its_text,
                        std::string_view its_next_step)
      : code(its_code),
        check(its_check),
        level(its_level),
        scope(its_scope),
        effect(its_effect),
        prevents(what_it_prevents),
        ending(its_ending),
        text(its_text),
        next_step(its_next_step) {}

  std::string_view code;
  std::string_view check;  // groups the codes
  HealthLevel level;       // `ok` makes it a notice, which does not change the pair's health
  Scope scope;
  Effect effect;
  Prevents prevents;
  Ending ending;
  // These two may have {node}, {other}, {pool}, {subject}, {detail} and {advice}. {because} is ": " and the detail, if
  // there is one.
  std::string_view text;
  std::string_view next_step;
};

}  // namespace hapair::agent
