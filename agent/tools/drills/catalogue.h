// The table of faults for `hapair drill`: what each does, the expected result, and how it is undone. The observer is
// the node that runs the drill; its partner has the fault.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::drills {

enum class Place : std::uint8_t {
  partner,   // `hapair drill inject` causes it on the partner
  observer,  // this node causes it, with its fence device or by requesting the partner's pools
  nowhere,   // no node could both cause and measure it
};

enum class Pools : std::uint8_t {
  stay,      // nothing moves
  released,  // the partner hands its pools over
  taken,     // this node takes them after a proof that the partner stopped
};

struct Fault {
  std::string_view name;
  std::string_view what;    // {partner} and {node} stand for the names
  std::string_view radius;  // what else it affects
  std::string_view undone;
  std::string_view verdicts;  // the expected partner state is one of these; empty if it stays alive
  Place place = Place::partner;
  Pools pools = Pools::stay;
  Duration lasts{};  // how long the fault lasts; zero: until this node serves the pools
  // If false, the node with the fault needs an entry in drills.programs.
  bool built_in = true;
  bool felt = false;  // clients notice it although no pool moves
};

std::span<const Fault> catalogue();
// Null if there is none.
const Fault* fault_named(std::string_view name);
// The most similar name; may be empty.
std::string nearest_fault(const std::string& name);

bool expects(const Fault& fault, std::string_view verdict);
// Replaces {partner} and {node} with the names.
std::string with_names(std::string_view text, std::string_view node, std::string_view partner);

std::string_view text_of(Pools pools);

}  // namespace hapair::drills
