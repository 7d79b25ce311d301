#include "agent/tools/render/fsm_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <regex>
#include <set>
#include <sstream>

#include "agent/core/model/transitions.h"

namespace hapair::cli {
namespace {

using agent::Transition;
using testing::HasSubstr;

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

std::string unescaped(std::string text) {
  for (const auto& [code, character] : {std::pair("#58;", ":"), std::pair("#59;", ";")}) {
    for (std::size_t at = text.find(code); at != std::string::npos; at = text.find(code, at)) {
      text.replace(at, 4, character);
    }
  }
  return text;
}

// What Mermaid's grammar of stateDiagram-v2 takes of it: an arrow between two names, and a text that has neither colon
// nor semicolon but in the codes of characters.
TEST(TheTransitions, AsAMermaidDiagramHaveEveryRow) {
  const std::vector<std::string> lines = lines_of(fsm_mermaid());
  ASSERT_EQ(lines.size(), agent::transitions().size() + 1);
  EXPECT_EQ(lines.front(), "stateDiagram-v2");
  const std::regex arrow(R"(  ([a-z]+) --> ([a-z]+) : ([a-z-]+)( \[([^\]:;#<]+)\])?<br/>(([^:;#]|#58;|#59;)+))");
  for (std::size_t i = 1; i < lines.size(); ++i) {
    const Transition& row = agent::transitions()[i - 1];
    std::smatch parts;
    ASSERT_TRUE(std::regex_match(lines[i], parts, arrow)) << lines[i];
    EXPECT_EQ(parts[1].str(), text_of(row.from));
    EXPECT_EQ(parts[2].str(), text_of(row.to));
    EXPECT_EQ(parts[3].str(), text_of(row.event));
    EXPECT_EQ(parts[5].str(), row.guard == agent::Guard::always ? std::string_view() : text_of(row.guard));
    EXPECT_EQ(unescaped(parts[6]), row.sentence);
  }
}

// tests/host/command_words_test.py has Graphviz read it.
TEST(TheTransitions, AsADotDiagramHaveEveryRow) {
  const std::string diagram = fsm_dot();
  for (const Transition& row : agent::transitions()) {
    const std::string guard = row.guard == agent::Guard::always ? "" : " [" + std::string(text_of(row.guard)) + "]";
    EXPECT_THAT(diagram, HasSubstr("  \"" + std::string(text_of(row.from)) + "\" -> \"" + std::string(text_of(row.to)) +
                                   "\" [label=\"" + std::string(text_of(row.event)) + guard + "\", edgetooltip=\"" +
                                   row.sentence + "\""));
  }
  EXPECT_EQ(lines_of(diagram).size(), agent::transitions().size() + 5);
}

TEST(TheTransitions, AsTextHaveEveryRowBelowItsState) {
  const std::string text = fsm_text({});
  EXPECT_THAT(text, HasSubstr("\n"
                              "claiming\n"
                              "  durable -> fencing\n"
                              "      the claim is on disk; waiting for proof that the partner has stopped\n"));
  EXPECT_THAT(text, HasSubstr("  fence-confirmed [by the partner itself] -> acquiring\n"));
  const auto lines = lines_of(text);
  for (const Transition& row : agent::transitions()) {
    EXPECT_GE(std::ranges::count(lines, "      " + std::string(row.sentence)), 1) << row.sentence;
  }
  std::set<agent::PoolState> states;
  for (const Transition& row : agent::transitions()) states.insert(row.from);
  // A heading and an empty line between two for each state.
  EXPECT_EQ(lines.size(), 2 * agent::transitions().size() + 2 * states.size() - 1);
}

TEST(TheTransitions, AsJsonHaveEveryRow) {
  const Json json = fsm_json();
  ASSERT_EQ(json["transitions"].size(), agent::transitions().size());
  EXPECT_EQ(json["transitions"][0].dump(),
            "{\"from\":\"probing\",\"event\":\"all-running\",\"guard\":\"the partner runs it at a higher "
            "epoch\",\"to\":\"stopping\",\"sentence\":\"running here, but the partner runs it at a higher epoch; "
            "stopping\"}");
}

}  // namespace
}  // namespace hapair::cli
