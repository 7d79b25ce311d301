#include "tests/sim/mutants.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>

#include "tests/scenario/schedule.h"

namespace hapair::sim {
namespace {

// What a command printed and how it ended. The commands are of this build alone: no shell word comes from outside.
struct Ended {
  int status = -1;
  std::string printed;
};

Ended call(const std::string& command) {
  Ended ended;
  std::fflush(stdout);
  FILE* const out = popen((command + " 2>&1").c_str(), "r");
  if (out == nullptr) return ended;
  std::array<char, 4096> buffer{};
  while (std::fgets(buffer.data(), buffer.size(), out) != nullptr) ended.printed += buffer.data();
  ended.status = pclose(out);
  return ended;
}

// The lines "word: text" up to the first part.
std::map<std::string, std::string> head_of(std::istream& in) {
  std::map<std::string, std::string> head;
  for (std::string line; std::getline(in, line) && !line.starts_with("----");) {
    const std::size_t colon = line.find(": ");
    if (colon != std::string::npos) head[line.substr(0, colon)] = line.substr(colon + 2);
  }
  return head;
}

std::uint64_t number_of(const std::string& text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

// The seed in "violation in run N (seed M): ..."
std::optional<std::uint64_t> run_of(const std::string& printed) {
  static constexpr std::string_view kBefore = "violation in run ";
  const std::size_t at = printed.find(kBefore);
  if (at == std::string::npos) return std::nullopt;
  return number_of(printed.substr(at + kBefore.size()));
}

std::string what_of(const std::string& printed) {
  const std::size_t at = printed.find("): ", printed.find("violation in run "));
  const std::size_t end = printed.find('\n', at);
  return at == std::string::npos ? "" : printed.substr(at + 3, end - at - 3);
}

// `program` is below the folder tests of the build.
Ended simulate(const std::string& program, std::uint64_t first, std::uint64_t runs, unsigned jobs) {
  return call(fmt::format("'{}/tests/{}' --first {} --runs {} --jobs {} --no-quiet --brief", HAPAIR_BUILD, program,
                          first, runs, jobs));
}

bool find_by_scenario(const Mutant& mutant) {
  const auto play = [&mutant](const std::string& program) {
    return call(fmt::format("'{}/tests/{}' '{}/../../scenario/{}.scenario'", HAPAIR_BUILD, program, HAPAIR_MUTANTS,
                            mutant.scenario));
  };
  const std::string printed = "\n" + play("simulator/mutants/sim-" + mutant.name).printed;
  const std::size_t at = printed.find("\nchecker: ");
  const bool found = at != std::string::npos && play("scenario/run_scenario").status == 0;
  fmt::print("{:<32} {} the scenario {}: {}\n", mutant.name, found ? "found by" : "NOT FOUND by", mutant.scenario,
             found ? printed.substr(at + 1, printed.find('\n', at + 1) - at - 1) : mutant.mistake);
  return found;
}

// A seed proves nothing if the unchanged code fails it too.
bool find_mutant(const Mutant& mutant, unsigned jobs) {
  if (!mutant.scenario.empty()) return find_by_scenario(mutant);
  const std::string program = "simulator/mutants/sim-" + mutant.name;
  std::uint64_t first = mutant.seed;
  Ended ran = first == 0 ? Ended() : simulate(program, first, 1, 1);
  if (!run_of(ran.printed)) {
    first = mutant.combined ? world::kFirstCombinedSeed : 1;
    ran = simulate(program, first, mutant.within, jobs);
  }
  const std::optional<std::uint64_t> run = run_of(ran.printed);
  const std::uint64_t seed = first + run.value_or(1) - 1;
  if (run && simulate("sim", seed, 1, 1).status == 0) {
    fmt::print("{:<32} found by {} seed {}: {}\n", mutant.name, seed == mutant.seed ? "its" : "the NEW", seed,
               what_of(ran.printed));
    return true;
  }
  if (run) {
    fmt::print("{:<32} UNDECIDED: the unchanged code also fails the seed {}\n", mutant.name, seed);
  } else if (ran.status == 0) {
    fmt::print("{:<32} SURVIVES {} runs. {} ({}; the rule: {})\n", mutant.name, mutant.within, mutant.mistake,
               mutant.file, mutant.rule);
  } else {
    fmt::print("{:<32} COULD NOT BE RUN\n{}\n", mutant.name, ran.printed);
  }
  return false;
}

}  // namespace

std::expected<std::vector<Mutant>, std::string> read_mutants() {
  std::vector<Mutant> mutants;
  for (const auto& entry : std::filesystem::directory_iterator(HAPAIR_MUTANTS)) {
    if (entry.path().extension() != ".mutant") continue;
    std::ifstream in(entry.path());
    auto head = head_of(in);
    Mutant mutant{entry.path().stem(), head["file"], head["mistake"], head["rule"], number_of(head["within"])};
    mutant.combined = head["seeds"] == "combined";
    mutant.seed = number_of(head["seed"]);
    mutant.scenario = head["scenario"];
    if (mutant.file.empty() || mutant.mistake.empty() || mutant.rule.empty() ||
        (mutant.within == 0 && mutant.scenario.empty())) {
      return std::unexpected(entry.path().string() + ": its head needs file, mistake, rule, and within or scenario");
    }
    mutants.push_back(std::move(mutant));
  }
  if (mutants.empty()) return std::unexpected(std::string(HAPAIR_MUTANTS) + ": there is no mutant");
  std::ranges::sort(mutants, {}, &Mutant::name);
  return mutants;
}

bool find_mutants(const std::vector<Mutant>& mutants, unsigned jobs) {
  std::string targets = " run_scenario";
  for (const Mutant& mutant : mutants) targets += " sim-" + mutant.name;
  fmt::print("building {} mutants\n", mutants.size());
  const Ended built =
      call(fmt::format("'{}' --build '{}' --parallel {} --target{}", HAPAIR_CMAKE, HAPAIR_BUILD, jobs, targets));
  if (built.status != 0) {
    fmt::print("{}\nnot every mutant could be built\n", built.printed);
    return false;
  }
  std::size_t found = 0;
  for (const Mutant& mutant : mutants) {
    found += find_mutant(mutant, jobs) ? 1U : 0U;
    std::fflush(stdout);
  }
  fmt::print("{} of {} mutants found\n", found, mutants.size());
  return found == mutants.size();
}

}  // namespace hapair::sim
