// The command line of hapair. To add a command, write a function like those in agent/tools/cli/commands/definitions.h,
// and call it in main.cc. Its texts become its help, completion and manual page.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/tools/cli/parser/command_description.h"
#include "agent/tools/client/contact.h"
#include "ccm/arguments/arguments.h"

namespace hapair::cli {

// The exit statuses of a command that asks hapaird.
std::vector<Ending> usual_endings();

struct Help {
  std::string what;     // its summary in the list of commands
  std::string example;  // a whole command line, as an operator would type it
  std::vector<Ending> endings = usual_endings();
  bool json = true;        // the command accepts --json
  std::string notes = {};  // an extra paragraph
};

class CommandLine {
 public:
  CommandLine();
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;
  ~CommandLine() = default;

  // `run` is called after parsing. `above` is the parent command, such as `mailbox` for `init`.
  arguments::Command add(const std::string& name, Help help, std::function<Exit()> run,
                         std::optional<arguments::Command> above = {});
  // A command that only has subcommands.
  arguments::Command add_group(const std::string& name, Help help);
  // Lists these top-level commands under one heading in the help.
  void set_heading(const std::string& heading, const std::vector<std::string>& commands);
  void add_help();
  // An internal command, which the help omits.
  arguments::Command add_hidden(const std::string& name, std::function<Exit()> run);

  // The options that all commands share. They are parsed before a command runs.
  [[nodiscard]] Common& common() { return common_; }
  [[nodiscard]] const Common& common() const { return common_; }
  [[nodiscard]] CommandDescription words() const { return words_of(parser_.root(), ""); }

  // Runs the chosen command and returns the program's exit status.
  int run(int argc, char** argv);

 private:
  arguments::Command add_below(arguments::Command above, const std::string& name, Help help);
  [[nodiscard]] CommandDescription words_of(arguments::Command app, const std::string& name) const;

  arguments::Parser parser_;
  Common common_;
  std::map<arguments::Command, Help> help_;
  std::function<Exit()> chosen_;
};

}  // namespace hapair::cli
