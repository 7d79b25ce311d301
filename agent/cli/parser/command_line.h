// The command line of hapair. A command is added with the words that its help, its completion and its manual are made
// of, by a function like those of agent/cli/commands/definitions.h, and that by one line in main.cc.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/cli/parser/command_words.h"
#include "agent/client/contact.h"
#include "ccm/arguments/arguments.h"

namespace hapair::cli {

// Of a command that asks the agent.
std::vector<Ending> usual_endings();

struct Help {
  std::string what;     // in the list of the commands: what it does or shows
  std::string example;  // a whole command line, as an operator would type it
  std::vector<Ending> endings = usual_endings();
  bool json = true;        // it has --json
  std::string notes = {};  // a paragraph on what the options do not say
};

class CommandLine {
 public:
  CommandLine();
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;
  ~CommandLine() = default;

  // `run` is the command; it is called when all was parsed. `above`: the one that it belongs to, as `init` to
  // `mailbox`.
  arguments::Command add(const std::string& name, Help help, std::function<Exit()> run,
                         std::optional<arguments::Command> above = {});
  // One that only has others below it.
  arguments::Command add_group(const std::string& name, Help help);
  // For hapair's own use: nobody is told of it.
  arguments::Command add_hidden(const std::string& name, std::function<Exit()> run);

  // What every command is told besides; as it was parsed when that runs.
  [[nodiscard]] Common& common() { return common_; }
  [[nodiscard]] const Common& common() const { return common_; }
  [[nodiscard]] CommandWords words() const { return words_of(parser_.root(), ""); }

  // The program's exit status.
  int run(int argc, char** argv);

 private:
  arguments::Command add_below(arguments::Command above, const std::string& name, Help help);
  [[nodiscard]] CommandWords words_of(arguments::Command app, const std::string& name) const;

  arguments::Parser parser_;
  Common common_;
  std::map<arguments::Command, Help> help_;
  std::function<Exit()> chosen_;
};

}  // namespace hapair::cli
